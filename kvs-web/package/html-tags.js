// @ts-check
// Finds the <kvs-zoo> tags in a text of HTML, and reads their attributes as a browser would.
import { parse } from "parse5";
import { contentError } from "./tag-errors.js";

/**
 * @typedef {object} HtmlTag
 * @property {Record<string, string>} attributes The values by name.
 * @property {number} line The line in which the tag begins, counted from 1.
 * @property {string} text The opening tag as it is written.
 * @property {number} contentStart The offset behind the opening tag.
 * @property {string} content The HTML between the opening tag and the end of the element.
 * @property {boolean} isInParagraph Whether it is within a `<p>`, where Markdown puts a tag that shares its line.
 * @property {string} [mistake] Why a browser wouldn't get the element that its author has meant.
 */

/** @typedef {import("parse5").DefaultTreeAdapterTypes.Node} Node */

/** Browsers recover from these errors without a word, by dropping an attribute or swallowing text. */
const MISTAKES = new Map([
  ["duplicate-attribute", "this tag has the same attribute twice"],
  ["non-void-html-element-start-tag-with-trailing-solidus", "`/>` doesn't close this tag: end it with `></kvs-zoo>`"],
]);
/** Matches the name of our tag, also with a typo. */
const TAG_NAME = /^k[vs]{1,2}-?zo{1,3}s?$/;

/**
 * Returns the tags that are neither in a comment nor in a script, in order.
 *
 * @param {string} html
 * @returns {HtmlTag[]}
 */
export function findTags(html) {
  /** @type {import("parse5").ParserError[]} */
  const errors = [];
  const onParseError = (/** @type {import("parse5").ParserError} */ error) => {
    if (MISTAKES.has(error.code)) errors.push(error);
  };
  const page = parse(html, { sourceCodeLocationInfo: true, onParseError });

  const tags = [];
  for (const node of descendants(page)) {
    if (!TAG_NAME.test(node.nodeName) || !("attrs" in node) || !node.sourceCodeLocation?.startTag) continue;
    const { startTag, endOffset } = node.sourceCodeLocation;
    const error = errors.find(
      ({ startOffset }) => startTag.startOffset <= startOffset && startOffset < startTag.endOffset,
    );
    const misspelling = node.nodeName === "kvs-zoo" ? undefined : "there is no such tag; did you mean `<kvs-zoo>`?";
    const attributes = Object.fromEntries(node.attrs.map(({ name, value }) => [name, value]));
    const content = html.slice(startTag.endOffset, endOffset);
    tags.push({
      attributes,
      line: startTag.startLine,
      text: html.slice(startTag.startOffset, startTag.endOffset),
      contentStart: startTag.endOffset,
      content,
      isInParagraph: isInParagraph(node),
      mistake:
        MISTAKES.get(error?.code ?? "") ?? misspelling ?? contentError(Object.keys(attributes), content)?.message,
    });
  }
  return tags.sort((left, right) => left.contentStart - right.contentStart);
}

/**
 * @param {Node} node
 * @returns {boolean}
 */
function isInParagraph(node) {
  const parent = "parentNode" in node ? node.parentNode : null;
  return parent !== null && (parent.nodeName === "p" || isInParagraph(parent));
}

/**
 * @param {Node} node
 * @returns {Generator<Node>}
 */
function* descendants(node) {
  const parent = "content" in node ? node.content : node;
  for (const child of "childNodes" in parent ? parent.childNodes : []) {
    yield child;
    yield* descendants(child);
  }
}
