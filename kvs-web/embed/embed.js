// The script of embed.html, which shows one <kvs-zoo> inside an <iframe>. The attributes come from the URL:
// `embed.html?store=replicated&seed=42`, or `embed.html#…` with a link to a run.
import { ATTRIBUTES } from "./kvs-zoo.js";

const element = document.createElement("kvs-zoo");

// As in HTML, the case of a name doesn't matter.
const parameters = [...new URLSearchParams(location.search)].map(([name, value]) => [name.toLowerCase(), value]);
const query = new URLSearchParams(parameters);
element.namesInLink = [...query.keys()];
// Copy only known attributes. With others, such as `onclick`, a link to this page could run a script.
for (const name of ATTRIBUTES) {
  if (query.has(name)) element.setAttribute(name, query.get(name));
}
const fragment = location.hash.slice(1);
if (fragment && !fragment.startsWith("answer=")) element.setAttribute("run", fragment);

// A frame can't see the page around it, which may have another theme. So it isn't transparent.
Object.assign(document.documentElement.style, { colorScheme: element.theme ?? "", background: "Canvas" });
document.body.style.margin = "0 8px";
document.body.append(element);
if (parent !== window) new ResizeObserver(sendHeight).observe(document.documentElement);

/** Sends the content's height to the surrounding page, where kvs-zoo-frame.js resizes the frame. */
function sendHeight() {
  const height = Math.ceil(document.documentElement.getBoundingClientRect().height);
  // The height is not a secret, so any origin may receive it.
  parent.postMessage({ type: "kvs-zoo:resize", height }, "*");
}
