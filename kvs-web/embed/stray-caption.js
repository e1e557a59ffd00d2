// @ts-check
// Returns a caption to the <kvs-zoo> from which the parser of HTML has separated it.
//
// Markdown wraps a tag in a paragraph, and paragraphs don't nest. So `<p><kvs-zoo><p>Caption</p></kvs-zoo></p>` is read
// as `<p><kvs-zoo></kvs-zoo></p><p>Caption</p><p></p>`, where the caption would give away how a scene ends. The empty
// paragraph is what remains of the last end tag, and tells such a caption from the text after a tag.

/** The most paragraphs in a caption, such as a picture and its words. */
const PARAGRAPHS_MAX = 3;

/**
 * Moves the paragraphs that were written between the tags of an element into it.
 *
 * @param {HTMLElement} element
 */
export function adoptStrayCaption(element) {
  const wrapper = element.parentElement;
  if (!wrapper?.matches("p") || element.nextSibling) return;

  const caption = [];
  let next = wrapper.nextElementSibling;
  while (next?.matches("p:not(:empty)") && !next.querySelector("kvs-zoo")) {
    caption.push(next);
    next = next.nextElementSibling;
  }
  // Text that controls the element may follow it in the same paragraph.
  while (next?.matches("a, button, span")) next = next.nextElementSibling;
  if (!next?.matches("p:empty") || caption.length > PARAGRAPHS_MAX) return;

  // Any other block that Markdown has wrapped leaves two empty paragraphs: one before it, and one after it.
  const wrapsOtherBlock = next.nextElementSibling?.nextElementSibling?.matches("p:empty");
  if (!wrapsOtherBlock) element.append(...caption);
}
