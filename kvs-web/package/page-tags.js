// @ts-check
// Reads the <kvs-zoo> tags in the syntax tree of a page. Markdown has them in nodes of HTML, and MDX as JSX.
import { findTags } from "./html-tags.js";
import { contentError } from "./tag-errors.js";

/** @typedef {import("mdast").RootContent} Node */
/** @typedef {import("mdast-util-mdx-jsx").MdxJsxAttribute} JsxAttribute */
/** @typedef {Pick<import("./tag.js").Tag, "attributes" | "computed" | "line" | "mistake">} WrittenTag */

/**
 * Returns the tags that one node has.
 *
 * @param {Node} node
 * @returns {WrittenTag[]}
 */
export function tagsOfNode(node) {
  const firstLine = node.position?.start.line ?? 1;
  if (node.type === "html") {
    return findTags(node.value).map(({ attributes, mistake, line }) => ({
      attributes,
      mistake,
      computed: [],
      line: firstLine + line - 1,
    }));
  }
  const isJsx = node.type === "mdxJsxFlowElement" || node.type === "mdxJsxTextElement";
  if (!isJsx || node.name !== "kvs-zoo") return [];

  /** @type {WrittenTag} */
  const tag = { attributes: {}, computed: [], line: firstLine };
  for (const attribute of node.attributes) {
    if (attribute.type === "mdxJsxExpressionAttribute") {
      tag.computed.push("...");
      continue;
    }
    const name = attribute.name.toLowerCase();
    const value = constantOf(attribute);
    if (Object.hasOwn(tag.attributes, name)) tag.mistake = "this tag has the same attribute twice";
    if (value === undefined) tag.computed.push(name);
    else tag.attributes[name] = value;
  }
  tag.mistake ??= contentError([...Object.keys(tag.attributes), ...tag.computed], textOf(node))?.message;
  return [tag];
}

/**
 * @param {Node} node
 * @returns {string}
 */
function textOf(node) {
  if (node.type === "text") return node.value;
  return "children" in node ? node.children.map(textOf).join("\n") : "";
}

/**
 * Returns the value of an attribute as text, or `undefined` if only running the page would tell it.
 *
 * @param {JsxAttribute} attribute
 */
function constantOf({ value }) {
  if (value === null || value === undefined) return "";
  if (typeof value === "string") return value;

  const statement = value.data?.estree?.body[0];
  if (statement?.type !== "ExpressionStatement") return undefined;
  const { expression } = statement;
  if (expression.type === "Literal" && expression.value !== null) return String(expression.value);
  if (expression.type !== "TemplateLiteral" || expression.expressions.length > 0) return undefined;
  return expression.quasis[0].value.cooked ?? undefined;
}
