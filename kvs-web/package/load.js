// Loads the element from the folder `kvs` of a site. The plugin for MDX imports this into each page that needs it.
//
// The element isn't bundled with the site, because it finds its styles, its program and its workers beside its script.
"use client";

if (typeof document !== "undefined") {
  // Webpack knows the folder of a site's bundles. Its static files are there, too, except in Next.js.
  const bundles = typeof __webpack_public_path__ === "string" ? __webpack_public_path__ : "/";
  const base = bundles.endsWith("/_next/") ? `${process.env.__NEXT_ROUTER_BASEPATH ?? ""}/` : bundles;
  const script = document.createElement("script");
  script.type = "module";
  script.src = `${base}kvs/kvs-zoo.js`;
  document.head.append(script);
}

/** Renders nothing. A page that React renders on the server runs this module in the browser only if it uses this. */
export default function Load() {
  return null;
}
