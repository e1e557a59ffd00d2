// The script that authors load to embed a simulated cluster in their own pages:
//
//   <kvs-zoo src="scenes/stale_read.kvs">a caption</kvs-zoo>
//   <kvs-zoo store="replicated" seed="42">a caption</kvs-zoo>
//
// It registers the element (element.js), and lets the surrounding text control it (triggers.js). The build bundles
// these modules into one file, whose public API is declared in kvs-zoo.d.ts.
import { KvsZoo } from "./element.js";
import { anchorLinkTargets } from "./scroll-anchor.js";
import { installTriggers } from "./triggers.js";

export { ATTRIBUTES } from "./attributes.js";
export { playground } from "./program.js";
export { KvsZoo };

// A page may load this script twice, from different URLs. The first copy then handles all elements.
if (!customElements.get("kvs-zoo")) {
  anchorLinkTargets();
  customElements.define("kvs-zoo", KvsZoo);
  installTriggers();
}
