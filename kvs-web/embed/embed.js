// The script of embed.html, which shows one <kvs-zoo> inside an <iframe>. The attributes come from the URL:
// `embed.html?store=replicated&seed=42`, or `embed.html#…` with a link to a run.
import { ATTRIBUTES, warnOfMistakes } from "./kvs-zoo.js";

const element = document.createElement("kvs-zoo");
element.isFromLink = true;

const query = new URLSearchParams(location.search);
warnOfMistakes(query.keys());
// Copy only known attributes. With others, such as `onclick`, a link to this page could run a script.
for (const name of ATTRIBUTES) {
  if (query.has(name)) element.setAttribute(name, query.get(name));
}
const fragment = location.hash.slice(1);
if (fragment && !fragment.startsWith("answer=")) element.setAttribute("run", fragment);

document.body.style.margin = "0";
document.body.append(element);
if (parent !== window) new ResizeObserver(sendHeight).observe(document.documentElement);

/** Sends the content's height to the surrounding page, where kvs-zoo-frame.js resizes the frame. */
function sendHeight() {
  const height = Math.ceil(document.documentElement.getBoundingClientRect().height);
  // The height is not a secret, so any origin may receive it.
  parent.postMessage({ type: "kvs-zoo:resize", height }, "*");
}
