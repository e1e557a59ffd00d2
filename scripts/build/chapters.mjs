// The chapters of the book, as their cards on the front page describe them.
import { read } from "./tools.mjs";

const LINK = /<li><a href="(?<path>[^"]+)"[^>]*>(?<emblem><svg.*?<\/svg>)/;
const CAPTION = /<b>(?<number>\d+)\. (?<title>.*?)<\/b> <span>(?<subtitle>.*?)</;
const CARD = new RegExp(LINK.source + CAPTION.source, "gs");

/** The HTML of the cards. Apostrophes are made curly, so that titles match the headings that mdBook writes. */
const cards = read("kvs-web/src/model/front/chapters.html").replaceAll("'", "’");

/** Each chapter's `path` in the site and its `number`, and its `emblem`, `title` and `subtitle` as HTML. */
export const chapters = Array.from(cards.matchAll(CARD), ({ groups }) => groups);
