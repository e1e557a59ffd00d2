// The styles inside the editor's shadow DOM. Tokens get their colors from kvs-web/styles/code.css, through `::part()`.
import { EditorView } from "@codemirror/view";

export const theme = EditorView.theme({
  "&": { height: "100%", maxHeight: "inherit", "--edge": "var(--glow)" },
  "&.cm-focused": { outline: "none", "--edge": "var(--focus)" },
  ".cm-scroller": { font: "inherit", scrollbarWidth: "thin" },
  ".cm-content": { padding: "2px 8px 8px 0", caretColor: "var(--fg)" },
  ".cm-gutters": { border: "0", background: "none", color: "var(--muted)", fontSize: "0.85em" },
  // A hanging indent keeps a line indented when it wraps.
  ".cm-line": {
    display: "flow-root",
    padding: "0 4px 0 calc(4px + var(--indent, 0) * var(--space) + 2ch)",
    borderInline: "2px solid transparent",
    textIndent: "calc(var(--indent, 0) * var(--space) * -1 - 2ch)",
  },
  ".indent": { letterSpacing: "calc(var(--space) - 1ch)" },
  ".apart": { boxShadow: "0 -1px var(--line)" },

  // The frame around the hole: the lines that the reader fills in.
  ".hole": { borderColor: "var(--edge)", backgroundColor: "color-mix(in srgb, var(--glow) 12%, transparent)" },
  ".first": { borderTop: "2px solid var(--edge)", borderTopLeftRadius: "8px", borderTopRightRadius: "8px" },
  ".last": {
    paddingBottom: "3px",
    borderBottom: "2px solid var(--edge)",
    borderBottomLeftRadius: "8px",
    borderBottomRightRadius: "8px",
  },
  ".empty::after": { content: "'Type your rule here.'", color: "var(--muted)", fontStyle: "italic" },

  // Lines that didn't run in the current step, and folded code.
  ".skipped, .skipped [part]": { color: "color-mix(in srgb, var(--muted) 92%, var(--panel)) !important" },
  ".skipped": { fontStyle: "italic" },
  ".fold": { color: "var(--ok)", cursor: "pointer" },
  ".fold ~ .values": { display: "none" },

  // The values that are shown beside a line.
  ".values": { float: "right", display: "flex", flexWrap: "wrap", justifyContent: "end", gap: "2px 4px" },
  ".values > *": {
    margin: "1px 0 1px 4px",
    padding: "0 6px",
    borderRadius: "5px",
    background: "color-mix(in srgb, var(--accent) 13%, var(--panel))",
    color: "light-dark(#00507d, #a5d6f7)",
    font: "0.92em/1.55 var(--mono)",
    textIndent: "0",
    whiteSpace: "pre-wrap",
  },
  ".values > [title]": { cursor: "pointer" },
  ".values > .output": { background: "var(--fg)", color: "var(--panel)" },
  ".hole .condition": { background: "var(--accent)", color: "var(--panel)" },

  ".cm-tooltip": { backgroundColor: "var(--panel)", color: "var(--fg)", borderColor: "var(--strong-line)" },
  ".cm-tooltip.cm-tooltip-autocomplete > ul": { font: "inherit", maxWidth: "min(460px, 90vw)" },
  ".cm-completionDetail": { marginLeft: "2ch", fontStyle: "normal", opacity: "0.75" },
});
