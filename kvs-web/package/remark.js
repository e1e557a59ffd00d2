// The remark plugin for MDX and Markdown: turns each fenced block `kvs` into a checked scene with its poster, and plays
// each handwritten <kvs-zoo> tag.
import { readdirSync } from "node:fs";
import { join, resolve } from "node:path";
import { fromParse5 } from "hast-util-from-parse5";
import { parseFragment } from "parse5";
import { compile } from "./block.js";
import { tagsOfNode } from "./page-tags.js";
import { namedFiles } from "./playground.js";
import { copyElement, loadProgram } from "./program.js";
import { playTag } from "./tag.js";

/** Where a site that is served from the root of its host has the element's script. */
const USUAL_SCRIPT = "/kvs/kvs-zoo.js";
/** Matches the configuration file of a site generator that serves the folder `public`, and not `static`. */
const SERVES_PUBLIC = /^(next|astro)\.config\./;

/**
 * Copies the element into the site, and returns the plugin: `remarkPlugins: [kvsZoo()]`. The copy is made at once,
 * because a site generator looks at its static files before it compiles a page.
 *
 * @param {object} [options]
 * @param {string} [options.staticFolder] The folder whose files the site serves as they are. The default is `public`
 *   in Next.js and Astro, and `static` elsewhere.
 * @param {boolean} [options.quick] Whether to skip testing an exercise's suggested answers, which take seconds each.
 * @param {string} [options.script] The address from which a script tag loads the element, for a site without webpack.
 */
export default function kvsZoo({ staticFolder = usualStaticFolder(), quick = false, script, ...others } = {}) {
  const [unknown] = Object.keys(others);
  if (unknown) throw new Error(`kvs-zoo: there is no option \`${unknown}\`; there are staticFolder, quick, script`);

  copyElement(join(staticFolder, "kvs"));
  return function plugin(tree) {
    if (tree?.type === "root") throw new Error("kvs-zoo: write `kvsZoo()` in `remarkPlugins`, with the parentheses.");
    // Only MDX compiles a page to JavaScript, which it does with the plugins of recma.
    const isMdx = this.attachers.some(([{ name }]) => name.startsWith("recma"));
    return (tree, file) => {
      const settings = { page: resolve(file.path ?? "page"), staticFolder: resolve(staticFolder), quick };
      // Astro runs a page's imports only during the build, so they can't load the element.
      const canImport = isMdx && !file.data?.astro;
      if (canImport && !script) return transformForWebpack(tree, settings);
      return transformToHtml(tree, settings, script ?? USUAL_SCRIPT);
    };
  };
}

function usualStaticFolder() {
  return readdirSync(".").some((name) => SERVES_PUBLIC.test(name)) ? "public" : "static";
}

/** Replaces the `kvs` blocks in a page's syntax tree with plain HTML, and adds a tag that loads `script`. */
async function transformToHtml(tree, settings, script) {
  const tags = tagsOf(tree, settings);
  const blocks = blocksOf(tree, settings);
  for (const tag of tags) await playTag(tag);
  for (const [node, block] of blocks) replace(node, htmlOf(block, await compile(block)));
  if (hasElement(tags, blocks)) tree.children.push(html(`<script type="module" src="${escape(script)}"></script>`));
}

/** Replaces the `kvs` blocks in a page's syntax tree with JSX, and adds the imports that this needs. */
async function transformForWebpack(tree, settings) {
  const tags = tagsOf(tree, settings);
  const blocks = blocksOf(tree, settings);
  if (tags.length === 0 && blocks.length === 0) return;
  await loadProgram();

  // Leave all that names a file to the webpack loader, so that the page is rebuilt when the file changes.
  const imports = [];
  for (const tag of tags) {
    const { src, schedule, store } = tag.attributes;
    if (src || namedFiles(schedule, store).length > 0) imports.push(importOf(loaderRequest({ tag })));
    else await playTag(tag);
  }
  for (const [node, block] of blocks) {
    let compiled;
    if (namedFiles(block.schedule).length === 0) {
      const { poster, files } = await compile(block);
      compiled = { poster: literal(poster), files: literal(files) };
    } else {
      const name = `kvsBlock${imports.length}`;
      imports.push(importOf(loaderRequest({ block }), name));
      compiled = { poster: member(name, "poster"), files: member(name, "files") };
    }
    replace(node, jsxOf(block, compiled));
  }

  tree.children.push(...imports);
  if (!hasElement(tags, blocks)) return;
  tree.children.push(importOf("kvs-zoo/load", "KvsZooLoad"), jsxElement("KvsZooLoad", {}));
}

/** Returns what a page imports in order to hand a block or a tag to the webpack loader. */
function loaderRequest(job) {
  const query = Buffer.from(JSON.stringify(job)).toString("base64url");
  // Webpack requires a file after the last "!". The loader ignores that file. It isn't `kvs-zoo/load`, because Next.js
  // visits each file once, and would then miss that module in its search for the browser's code.
  return `!!kvs-zoo/block-loader.js?${query}!kvs-zoo/element`;
}

/** Returns each `kvs` block of a page as a pair: its node, and the argument for `compile`. */
function blocksOf(tree, { page, quick }) {
  const nodes = [...descendants(tree)].filter(({ type }) => type === "code");
  return nodes.flatMap((node) => {
    const [language, ...words] = `${node.lang} ${node.meta ?? ""}`.trim().split(/[\s,]+/);
    if (!["kvs", "kvs-zoo"].includes(language.toLowerCase())) return [];
    return [[node, { schedule: node.value, kind: words.join(" "), page, line: node.position?.start.line ?? 1, quick }]];
  });
}

/** Returns the argument for `playTag` of each handwritten tag of a page. */
function tagsOf(tree, settings) {
  return [...descendants(tree)].flatMap(tagsOfNode).map((tag) => ({ ...tag, ...settings }));
}

const hasElement = (tags, blocks) => tags.length > 0 || blocks.some(([, { kind }]) => kind === "");

/** Turns a block's node into another one, in its place. */
function replace(node, replacement) {
  delete node.value;
  Object.assign(node, replacement);
}

function* descendants(node) {
  for (const child of node.children ?? []) {
    yield child;
    yield* descendants(child);
  }
}

/** Returns the HTML that stands for a block. */
function htmlOf({ schedule, kind }, { poster, files }) {
  if (kind) return html(poster);
  return html(`<kvs-zoo schedule="${escape(schedule)}" files="${escape(files)}">${poster}</kvs-zoo>`);
}

/** Returns the JSX that stands for a block. `poster` and `files` are expressions. */
function jsxOf({ schedule, kind }, { poster, files }) {
  const property = { type: "Property", kind: "init", key: identifier("__html"), value: poster };
  const dangerouslySetInnerHTML = inBraces({ type: "ObjectExpression", properties: [property] });
  if (kind) return jsxElement("div", { dangerouslySetInnerHTML });
  return jsxElement("kvs-zoo", { schedule, files: inBraces(files), dangerouslySetInnerHTML });
}

const escape = (attribute) =>
  attribute.replaceAll("&", "&amp;").replaceAll('"', "&quot;").replaceAll("\n", "&#10;").replaceAll("\r", "");

// ---- constructors for the nodes of the syntax tree

const literal = (value) => ({ type: "Literal", value });
const identifier = (name) => ({ type: "Identifier", name });
const member = (object, name) => ({ type: "MemberExpression", object: identifier(object), property: identifier(name) });
const program = (statement) => ({ estree: { type: "Program", sourceType: "module", body: [statement] } });

/** Returns a block of HTML with its own syntax tree, because remark drops raw HTML by default, and MDX refuses it. */
function html(value) {
  const { children } = fromParse5(parseFragment(value));
  return { type: "paragraph", children: [{ type: "html", value }], data: { hName: "div", hChildren: children } };
}

function jsxElement(name, values) {
  const attributes = Object.entries(values).map(([name, value]) => ({ type: "mdxJsxAttribute", name, value }));
  return { type: "mdxJsxFlowElement", name, attributes, children: [] };
}

/** Returns the value `{expression}` of an attribute. */
function inBraces(expression) {
  const data = program({ type: "ExpressionStatement", expression });
  return { type: "mdxJsxAttributeValueExpression", value: "", data };
}

/** Returns `import name from "source"`, or without a name `import "source"`. */
function importOf(source, name) {
  const specifiers = name ? [{ type: "ImportDefaultSpecifier", local: identifier(name) }] : [];
  const statement = {
    type: "ImportDeclaration",
    specifiers,
    attributes: [],
    source: literal(source),
  };
  return { type: "mdxjsEsm", value: "", data: program(statement) };
}
