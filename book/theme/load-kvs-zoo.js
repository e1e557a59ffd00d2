// Loads the element <kvs-zoo> from the folder above the book. mdBook can include only classic scripts, not modules.
import("../../kvs-zoo.js").catch((error) => console.error(error));
