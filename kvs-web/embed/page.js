// The script of index.html. Starts the WebAssembly program, tells the reader if that fails or if the program crashes
// later, and registers the service worker.
import "../memory/front.js";
import "../search/element.js";
import { crashNotice, onCrash } from "./crash.js";
import { offerReloadIfOutdated } from "./release.js";
import { allowTranslation } from "./translation.js";

const page = document.getElementById("kvs-zoo-page");
let loading = document.getElementById("loading");
// The HTML comes with the top of the front page prerendered. If the URL leads elsewhere, keep only the loading message.
if (location.hash.length > 1) {
  // Use a copy, because moving the original would be a layout shift.
  loading = loading.cloneNode(true);
  page.replaceChildren(loading);
}

allowTranslation(page);

onCrash((crash) => {
  const notice = crashNotice(crash, location.href);
  const reopenLink = notice.querySelector("a");
  // The link leads to the current URL, so following it would only scroll. Reload instead, unless it opens a new tab.
  reopenLink.addEventListener("click", (event) => {
    if (event.ctrlKey || event.metaKey || event.shiftKey) return;
    event.preventDefault();
    location.reload();
  });

  page.before(notice);
  if (crash.isInWorker) return;
  page.inert = true;
  reopenLink.focus({ preventScroll: true });
});

try {
  const { default: start } = await import("./playground.js");
  await start();
} catch (error) {
  const isBlocked = typeof WebAssembly === "undefined" || error instanceof WebAssembly.CompileError;
  loading.textContent = isBlocked
    ? "The cluster can't run, because WebAssembly is blocked here. " +
      "Allow it for this page, or open the page in another browser."
    : "The cluster couldn't be loaded. Check your connection, and reload the page.";
  offerReloadIfOutdated();
  throw error;
}

navigator.serviceWorker?.register("sw.js").catch((error) => {
  console.info("The playground won't work offline:", error.message);
});
