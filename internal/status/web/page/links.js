// Keeps the URL and the page in step, with the helpers of page.js.
//
// A URL selects one card (#job=NAME, #election=NAME or #group=NAME) or holds a search (#search=WORDS&problems=1). People
// paste these into tickets and runbooks, so the forms must keep working. Browsers don't send the fragment to the server,
// so it works below any path prefix.
//
// Anybody can write a URL. Its values become text nodes, and never HTML.
"use strict";

let selected = null; // {noun, name} of the card that is shown alone
let editing = false; // the current history entry holds a search that is still being typed

// linkTo returns a link that shows one election, group or job alone.
function linkTo(noun, name) {
  const e = node("a", "link", "link");
  e.href = `#${new URLSearchParams({[noun]: name})}`;
  e.setAttribute("aria-label", `Link to the ${noun} ${name}`);
  return e;
}

// readURL shows what the URL asks for. It ignores unknown keys, and URLSearchParams accepts any malformed escape.
function readURL() {
  const params = new URLSearchParams(location.hash.slice(1));
  const noun = ["job", "election", "group"].find((key) => params.get(key));
  selected = noun ? {noun, name: params.get(noun)} : null;
  editing = false;
  $("search").value = selected ? "" : params.get("search") ?? "";
  $("free").checked = !selected && params.get("problems") === "1";
  show();
  if (selected) scrollTo(0, 0);
}

// applySearch shows the result of the search and the filter, and puts them into the URL. The keystrokes of one search, for
// which typed is true, share a history entry. Otherwise Back would undo one letter at a time.
function applySearch(typed) {
  const params = new URLSearchParams();
  if ($("search").value) params.set("search", $("search").value);
  if ($("free").checked) params.set("problems", "1");
  selected = null;
  show();
  if (params.toString() === location.hash.slice(1)) return;
  if (typed && editing) history.replaceState(null, "", `#${params}`);
  else history.pushState(null, "", `#${params}`);
  editing = typed;
}

// showSelected says which card is shown alone, or that it is missing. The link next to that text stays the same element, so
// that it keeps the focus.
function showSelected(found) {
  $("selected").hidden = !selected;
  if (!selected) return;
  const {noun, name} = selected;
  $("selection").replaceChildren(...found ? [`Only the ${noun} `, named(name, "member"), " is shown."] : [`No ${noun} named `, named(name, "member"), " was found."]);
}
