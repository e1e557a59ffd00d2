// Loads the element from the folder `kvs` of a site. The plugin for MDX imports this into each page that needs it.
//
// The element isn't bundled with the site, because it finds its styles, its program and its workers beside its script.
if (typeof document !== "undefined") {
  // Webpack knows the folder in which the site is served. Docusaurus and Gatsby both use it.
  const base = typeof __webpack_public_path__ === "string" ? __webpack_public_path__ : "/";
  const script = document.createElement("script");
  script.type = "module";
  script.src = `${base}kvs/kvs-zoo.js`;
  document.head.append(script);
}
