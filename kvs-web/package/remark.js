// The remark plugin for MDX and Markdown: turns each fenced block `kvs` into a checked scene with its poster.
import { join, resolve } from "node:path";
import { compile } from "./block.js";
import { namedFiles } from "./playground.js";
import { copyElement, loadProgram } from "./program.js";

/** Where a site that is served from the root of its host has the element's script. */
const USUAL_SCRIPT = "/kvs/kvs-zoo.js";

/**
 * Copies the element into the site, and returns the plugin: `remarkPlugins: [kvsZoo()]`. The copy is made at once,
 * because a site generator looks at its static files before it compiles a page.
 *
 * @param {object} [options]
 * @param {string} [options.staticFolder] The folder whose files the site serves as they are. The default is `static`.
 * @param {boolean} [options.quick] Whether to skip testing an exercise's suggested answers, which take seconds each.
 * @param {string} [options.script] The address from which a script tag loads the element, for a site without webpack.
 */
export default function kvsZoo({ staticFolder = "static", quick = false, script } = {}) {
  copyElement(join(staticFolder, "kvs"));
  return function plugin(tree) {
    if (tree?.type === "root") throw new Error("kvs-zoo: write `kvsZoo()` in `remarkPlugins`, with the parentheses.");
    return (tree, file) => {
      // Astro runs a page's imports only during the build, so they can't load the element.
      const address = script ?? (file.data?.astro && USUAL_SCRIPT);
      return address ? transformToHtml(tree, file, quick, address) : transformForWebpack(tree, file, quick);
    };
  };
}

/** Replaces the `kvs` blocks in a page's syntax tree with plain HTML, and adds a tag that loads `script`. */
async function transformToHtml(tree, file, quick, script) {
  for (const [node, block] of blocksOf(tree, file, quick)) {
    Object.assign(node, htmlOf(block, await compile(block)));
  }
  if (hasElement(tree)) tree.children.push(html(`<script type="module" src="${escape(script)}"></script>`));
}

/** Replaces the `kvs` blocks in a page's syntax tree with JSX, and adds the imports that this needs. */
async function transformForWebpack(tree, file, quick) {
  const imports = [];
  for (const [node, block] of blocksOf(tree, file, quick)) {
    await loadProgram();

    let compiled;
    if (namedFiles(block.schedule).length === 0) {
      const { poster, files } = await compile(block);
      compiled = { poster: literal(poster), files: literal(files) };
    } else {
      // Leave the block to the webpack loader, so that the page is rebuilt when one of the named files changes.
      const name = `kvsBlock${imports.length}`;
      const query = Buffer.from(JSON.stringify(block)).toString("base64url");
      // Webpack requires a file after the last "!". The loader ignores that file, so any file will do.
      imports.push(importOf(`!!kvs-zoo/block-loader.js?${query}!kvs-zoo/load`, name));
      compiled = { poster: member(name, "poster"), files: member(name, "files") };
    }
    Object.assign(node, jsxOf(block, compiled));
  }

  if (hasElement(tree)) imports.push(importOf("kvs-zoo/load"));
  tree.children.push(...imports);
}

/** Returns each `kvs` block of a page as a pair: its node, and the argument for `compile`. */
function blocksOf(tree, file, quick) {
  const nodes = [...descendants(tree)].filter(({ type, lang }) => type === "code" && lang === "kvs");
  return nodes.map((node) => {
    const kind = node.meta?.trim() ?? "";
    return [node, { schedule: node.value, kind, page: resolve(file.path), line: node.position.start.line, quick }];
  });
}

function hasElement(tree) {
  const isElement = ({ type, name, value }) => name === "kvs-zoo" || (type === "html" && value.includes("<kvs-zoo"));
  return [...descendants(tree)].some(isElement);
}

function* descendants(node) {
  for (const child of node.children ?? []) {
    yield child;
    yield* descendants(child);
  }
}

/** Returns the HTML that stands for a block. */
function htmlOf({ schedule, kind }, { poster, files }) {
  if (kind) return html(`<div>${poster}</div>`);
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

const html = (value) => ({ type: "html", value });
const literal = (value) => ({ type: "Literal", value });
const identifier = (name) => ({ type: "Identifier", name });
const member = (object, name) => ({ type: "MemberExpression", object: identifier(object), property: identifier(name) });
const program = (statement) => ({ estree: { type: "Program", sourceType: "module", body: [statement] } });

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
