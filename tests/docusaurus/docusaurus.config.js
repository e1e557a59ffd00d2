// An example site with embedded stores. `scripts/test docusaurus` builds it and opens it in a browser.
import kvsZoo from "kvs-zoo/remark";

export default {
  title: "A book with embedded stores",
  url: "https://example.org",
  baseUrl: process.env.BASE_URL ?? "/",
  presets: [["classic", { docs: { routeBasePath: "/", remarkPlugins: [kvsZoo()] }, blog: false }]],
};
