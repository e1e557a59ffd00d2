// Registers the two elements that show read-only Rust code. The playground loads this module when it first needs them.
import { KvsCode } from "./code-element.js";
import { KvsListing } from "./listing-element.js";

// A page may load the playground twice, from different URLs, but an element can be defined only once.
if (!customElements.get("kvs-code")) {
  customElements.define("kvs-listing", KvsListing);
  customElements.define("kvs-code", KvsCode);
}
