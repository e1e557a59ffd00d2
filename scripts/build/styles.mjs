// Builds the style sheets of the playground, of the element <kvs-zoo>, and of exported pictures, with Lightning CSS.
import { join } from "node:path";
import { lightningcss, read, root } from "./tools.mjs";

const bundle = (path, visitor) => lightningcss.bundle({ filename: join(root, path), minify: true, visitor }).code;

const PIXELS_PER_REM = 16;
/** Converts `rem` to pixels, so that an element's size doesn't depend on the font size of the page that embeds it. */
const REM_TO_PIXELS = {
  Length: ({ unit, value }) => (unit === "rem" ? { unit: "px", value: PIXELS_PER_REM * value } : undefined),
};

export const styles = () =>
  new Map([
    ["page.css", bundle("kvs-web/styles/page.css")],
    ["site.css", bundle("kvs-web/styles/site.css")],
    ["kvs-zoo.css", bundle("kvs-web/styles/kvs-zoo.css", REM_TO_PIXELS)],
    ["poster.css", posterStyles()],
  ]);

/** Does what `kvs_lesson::poster::styles` does, so that readers don't have to download the text with the program. */
function posterStyles() {
  const pictures = ["stage", "sheet", "figures"].map((name) => read(`crates/kvs-draw/styles/${name}.css`)).join("");
  const css = `.kvs-poster {${pictures.replaceAll(":host", "&")}} ${read("kvs-lesson/src/poster/poster.css")}`;
  // Some site generators minify inline styles with tools that don't know nested rules.
  return lightningcss.transform({ code: Buffer.from(css), minify: true, include: lightningcss.Features.Nesting }).code;
}

/**
 * Returns a style sheet of kvs-draw with the literal colors of the light theme. SVG viewers other than browsers support
 * neither variables nor `light-dark()`, and paint unknown colors black.
 */
export function withPlainColors(name) {
  const variables = rootVariables();
  const withoutVariables = transform(name, read(`crates/kvs-draw/styles/${name}`), {
    // Returning undefined keeps a rule, and an empty list removes it.
    Rule: (rule) => (appliesToPicture(rule) ? undefined : []),
    Variable({ name: { ident } }) {
      if (!variables.has(ident)) throw new Error(`${name}: exported pictures don't know the variable ${ident}`);
      return variables.get(ident);
    },
  });
  const light = transform(name, withoutVariables, {
    Color: (color) => (color.type === "light-dark" ? color.light : color),
  });
  return String(transform(name, light, { Declaration: { fill: transparentToNone, stroke: transparentToNone } }));
}

/** Returns the CSS variables that stage.css defines on `:root`, by name. */
function rootVariables() {
  const variables = new Map();
  transform("stage.css", read("crates/kvs-draw/styles/stage.css"), {
    StyleSheet({ rules }) {
      const rootRule = rules.find(({ type, value }) => type === "style" && value.selectors[0][0].kind === "root");
      for (const { property, value: variable } of rootRule.value.declarations.declarations) {
        if (property === "custom") variables.set(variable.name, variable.value);
      }
    },
  });
  return variables;
}

/** Returns false for rules such as `@media` and `:hover`, which don't matter to a static picture. */
function appliesToPicture({ type, value }) {
  return type === "style" && !value.selectors.flat().some((part) => part.type.startsWith("pseudo"));
}

/** Replaces a fully transparent paint with `none`, because SVG 1.1 has no transparent color. */
function transparentToNone({ property, value }) {
  return value.value?.alpha === 0 ? { property, raw: "none" } : undefined;
}

function transform(filename, css, visitor) {
  return lightningcss.transform({ filename, code: Buffer.from(css), visitor }).code;
}
