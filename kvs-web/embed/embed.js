// The page for an <iframe>: `embed.html?store=replicated&seed=42`, or `embed.html#…` with a link to a run.
import { ATTRIBUTES, warnOfMistakes } from "./kvs-zoo.js";

const element = document.createElement("kvs-zoo");
element.isFromLink = true;
const query = new URLSearchParams(location.search);
warnOfMistakes(query.keys());
// Only these: with others, such as `onclick`, a link to this page could run a script.
for (const name of ATTRIBUTES) if (query.has(name)) element.setAttribute(name, query.get(name));
if (/^#(?!answer=)./.test(location.hash)) element.setAttribute("run", location.hash.slice(1));
document.body.style.margin = "0";
document.body.append(element);

// Sends the height to the page around the frame. It is no secret, so any origin may get it.
const sendHeight = () =>
  parent.postMessage(
    { type: "kvs-zoo:resize", height: Math.ceil(document.documentElement.getBoundingClientRect().height) },
    "*",
  );
if (parent !== window) new ResizeObserver(sendHeight).observe(document.documentElement);
