// Offers a reload if a new release has replaced the files that an open page loads on demand.
import { createElement } from "../dom.js";

/** The build inserts the checksum of this release into the name. */
const OWN_PROGRAM = "playground.js";
const ANY_PROGRAM = /playground-[0-9a-f]+\.js/;
const NOTICE_ID = "kvs-zoo-new-release";
/** The notice brings its own styles, because our style sheet may be among the missing files. */
const NOTICE_STYLE = "inset: auto 12px 12px; padding: 12px; border-radius: 10px; font: 16px/2 system-ui, sans-serif";

// The program reports its failed downloads with this event: see kvs-web/src/ui/fetch.rs.
addEventListener("kvs-zoo:missing-file", offerReloadIfOutdated);

/** Call this when a file has failed to load. Does nothing unless the site has another release by now. */
export async function offerReloadIfOutdated() {
  if (!(await isOutdated()) || document.getElementById(NOTICE_ID)) return;

  const notice = createElement("div", { id: NOTICE_ID, role: "alert", popover: "manual", dir: "ltr" });
  notice.style.cssText = NOTICE_STYLE;
  notice.append(
    "This page has a new version, and needs a reload to continue. ",
    createElement("button", { onclick: () => location.reload() }, "Reload"),
    " ",
    createElement("button", { onclick: () => notice.remove() }, "Not now"),
  );
  document.body.append(notice);
  notice.showPopover();
}

async function isOutdated() {
  try {
    // This script has the same name in all releases. The request also updates the browser's cache, from which a reload
    // would get the old release again.
    const response = await fetch(import.meta.url.replace(/\/[^/]*$/, "/kvs-zoo.js"), { cache: "reload" });
    const program = ANY_PROGRAM.exec(await response.text())?.[0];
    return program !== undefined && program !== OWN_PROGRAM;
  } catch {
    // The network is down, so a reload would only lose the page.
    return false;
  }
}
