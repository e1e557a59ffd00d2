// Link previews: the title, description and picture that chat apps and social networks show for a link to the site.
// Those services don't run scripts or accept SVG, so the build writes the tags into each page, and renders PNG files.
import { readFileSync } from "node:fs";
import { join, posix } from "node:path";
import { chapters } from "./chapters.mjs";
import { fonts } from "./files.mjs";
import { packages, read, requirePackage } from "./tools.mjs";

/** The preview of every page that is not a chapter. */
const COVER = {
  path: "book/index.html",
  title: "Distributed key-value stores",
  subtitle: "Build one by breaking it.",
  emblem: chapters.find(({ path }) => path === "book/raft.html").emblem,
};
/** One line of a title: as many words as fit beside the emblem. */
const LINE = /\S.{0,15}(?= |$)/g;
const LINE_HEIGHT = 96;
/** The y coordinate around which the lines of a title are centered. */
const TITLE_CENTER = 250;

const picturePath = ({ path }) => `book/previews/${posix.basename(path, ".html")}.png`;

/** Adds the tags of Open Graph to the page at this path. The picture's address is absolute if the site's is known. */
export function withPreview(html, path, site) {
  const card = chapters.find((chapter) => chapter.path === path) ?? COVER;
  const picture = picturePath(card);
  const properties = {
    type: "website",
    site_name: "KVS Zoo",
    title: /<title>(.*?)</.exec(html)?.[1].replaceAll('"', "&quot;"),
    description: /<meta name="description" content="(.*?)"/.exec(html)?.[1],
    image: site ? site.replace(/\/?$/, `/${picture}`) : posix.relative(posix.dirname(path), picture),
    "image:alt": card.title,
  };

  const tags = Object.entries(properties).map(([name, text = ""]) => `<meta property="og:${name}" content="${text}">`);
  tags.push('<meta name="twitter:card" content="summary_large_image">');
  return html.replace("</head>", (end) => [...tags, end].join("\n"));
}

/** Returns the pictures, by their paths in the site. */
export async function previews() {
  const { Resvg, initWasm } = requirePackage("@resvg/resvg-wasm");
  await initWasm(readFileSync(join(packages, "@resvg/resvg-wasm/index_bg.wasm")));
  const options = { font: { fontBuffers: [...fonts().values()] } };

  const pictures = new Map();
  for (const card of [COVER, ...chapters]) {
    const image = new Resvg(draw(card), options).render();
    pictures.set(picturePath(card), image.asPng());
  }
  return pictures;
}

/** Returns the preview picture of a chapter or of the cover, as SVG. */
function draw({ number, title, subtitle, emblem }) {
  const lightStyles = read("kvs-web/styles/emblems.css").replace(/light-dark\((.*?),.*?\)/g, "$1");
  const lines = title.match(LINE).map((line) => `<tspan x="80" dy="${LINE_HEIGHT}">${line}</tspan>`);
  const top = TITLE_CENTER - (lines.length * LINE_HEIGHT) / 2;
  return `<svg xmlns="http://www.w3.org/2000/svg" width="1200" height="630"
    class="emblems" font-family="Source Serif 4">
    <style>${lightStyles}</style>
    <rect width="1200" height="630" fill="#faf8f4"/>
    <rect y="530" width="1200" height="100" fill="#1d2433"/>
    <g font-weight="600">
      <text x="80" y="${top}" font-size="28" letter-spacing="4"
        fill="#b3400a">${number ? `CHAPTER ${number}` : ""}</text>
      <text y="${top}" font-size="88" letter-spacing="-2" fill="#1d2433">${lines.join("")}</text>
      <text x="80" y="593" font-size="38" fill="#faf8f4">KVS Zoo</text>
    </g>
    <g font-style="italic">
      <text x="80" y="${top + lines.length * LINE_HEIGHT + 76}" font-size="42" fill="#5b6478">${subtitle}</text>
      <text x="1120" y="592" font-size="32" text-anchor="end"
        fill="#faf8f4">A book whose figures are live clusters</text>
    </g>
    ${emblem.replace("<svg", '<svg x="780" y="170" width="380" height="180"')}
  </svg>`;
}
