// Works around three accessibility and layout problems of mdBook.

// Wide listings and tables must be focusable, so that readers can scroll them by keyboard.
for (const listing of document.querySelectorAll("pre > code, .table-wrapper")) listing.tabIndex = 0;

// Make the sidebar's toggle behave like a button for keyboards and screen readers.
Object.assign(document.getElementById("mdbook-sidebar-toggle"), {
  role: "button",
  tabIndex: 0,
  ariaExpanded: document.documentElement.classList.contains("sidebar-visible"),
  onkeydown(event) {
    if (event.key !== "Enter" && event.key !== " ") return;
    event.preventDefault();
    this.click();
  },
});

// After a single jump upward, mdBook leaves its menu bar in the middle of the window until the next scroll event, so
// send it another event.
addEventListener("scroll", () => {
  const { top } = document.querySelector("#mdbook-menu-bar").getBoundingClientRect();
  if (top > 1) document.dispatchEvent(new Event("scroll"));
});
