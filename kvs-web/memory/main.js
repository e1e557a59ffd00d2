// Lets the book remember which scenes the reader has solved, and where they stopped reading. The build bundles this
// folder and the search field as memory.js.
import "../search/element.js";
import { showContents } from "./contents.js";
import { keepPlace } from "./place.js";
import { followScenes } from "./scenes.js";

followScenes();
showContents();
// Restore the scroll position last, because the calls above change the height of the text.
keepPlace();
