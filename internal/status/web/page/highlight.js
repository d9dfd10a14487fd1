// Keeps text selected while the page changes, so that an error can be copied while its job runs again.
//
// An update replaces a card's nodes, and may move the card, and either ends the browser's selection. Delaying the update would show an
// old state, so the same text is selected again afterwards.
"use strict";

// keepHighlight calls update, and then restores the selection if its text is still in the same card or section.
function keepHighlight(update) {
  const selection = getSelection();
  const range = selection.isCollapsed ? null : selection.getRangeAt(0);
  const text = range?.toString();
  if (!text) return update();
  const common = range.commonAncestorContainer;
  const root = (common.closest ? common : common.parentElement).closest(".cards > li, main > *, html");
  const before = new Range();
  before.setStart(root, 0);
  before.setEnd(range.startContainer, range.startOffset);
  const context = before.toString();
  update();
  if (range.toString() === text || !root.isConnected) return;
  // Several runs may have the same error. The text before it, which includes the run's time, tells them apart.
  for (const length of [256, 128, 64, 32, 0]) {
    const lead = context.slice(Math.max(context.length - length, 0));
    const at = root.textContent.lastIndexOf(lead + text);
    if (at < 0) continue;
    const [last, offset] = character(root, at + lead.length + text.length - 1);
    selection.setBaseAndExtent(...character(root, at + lead.length), last, offset + 1);
    return;
  }
}

// character returns the text node that holds root.textContent[offset], and the offset in that node.
function character(root, offset) {
  const texts = document.createTreeWalker(root, NodeFilter.SHOW_TEXT);
  while (offset >= texts.nextNode().length) offset -= texts.currentNode.length;
  return [texts.currentNode, offset];
}
