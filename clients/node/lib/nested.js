// Warns of a call that waits for a term of its own thread.
//
// AsyncLocalStorage could prove that the calls are nested, but it would slow down all promises of a leader.

"use strict";

const { clearTimeout, setTimeout } = require("node:timers");

const NESTED_MS = 1000;

/** @type {Set<{election: string, seats: Map<unknown, import("./seat.js").Seat>}>} the open connections of this thread */
const connections = new Set();

/**
 * @param {string} election the result of electionKey
 * @param {Map<unknown, import("./seat.js").Seat>} seats of the connection
 * @param {() => void} [report] is called if another connection still keeps this one waiting after a second
 * @returns {() => void} ends the watch
 */
function watchNesting(election, seats, report) {
  const own = { election, seats };
  /** @param {typeof own} other */
  const holds = (other) => other.election === election && other.seats.get(undefined)?.working;
  const outer = report && [...connections].find(holds);
  const timer = outer && setTimeout(() => holds(outer) && seats.size === 0 && report(), NESTED_MS);
  connections.add(own);
  return () => {
    clearTimeout(timer);
    connections.delete(own);
  };
}

module.exports = { watchNesting };
