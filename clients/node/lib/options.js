// Finds the options that have no effect in a call.

"use strict";

const { ineffective, warning } = require("./error.js");

const OF_ALL_CALLS = ["signal", "socket", "program", "store", "onError"];
const OF_MEMBERS = ["ttlMs", "heartbeatMs", "peerListen", "peerAdvertise", "peerTimeoutMs", "neverExit"];
/** The options for which the agent treats 0 as "not set". */
const POSITIVE = ["ttlMs", "heartbeatMs", "peerTimeoutMs", "retryDelayMs", "maxRuntimeMs", "waitTimeoutMs", "max", "weight"];
/** The options that must be finite. JSON would encode NaN and Infinity as null. */
const FINITE = [...POSITIVE, "priority", "retries"];

/**
 * Yields a warning for each option that the call ignores. It throws if timeZone or inOrder is misspelled.
 *
 * @param {string} kind the name of the public function, such as "lead"
 * @param {string} name the name of the election, group or job
 * @param {Record<string, any>} options
 * @param {string[]} names the options that this function takes in addition to the common ones
 */
function* ignored(kind, name, options, names) {
  const ignores = `${kind}("${name}") ignores`;
  const known = [...names, ...(kind === "leader" ? [] : OF_MEMBERS), ...OF_ALL_CALLS];
  for (const [option, value] of Object.entries(options)) {
    if (kind === "once" && option !== "timeZone" && /^(time_?zone|tz|utcOffset)$/i.test(option)) {
      throw new TypeError(`tenure: once() has no option "${option}", so the job would run in the wrong zone; use timeZone`);
    }
    if (kind === "once" && option !== "inOrder" && /^in[_-]?order$/i.test(option)) {
      throw new TypeError(`tenure: once() has no option "${option}", so the job could drop scheduled times; use inOrder`);
    }
    if (!known.includes(option)) {
      const message = `${ignores} the unknown option "${option}"; the options are ${known.join(", ")}`;
      // Programs often pass the same options to lead() and leader(). That is not a typo, so it must not end the call.
      yield OF_MEMBERS.includes(option) ? ineffective(message) : warning("option", message);
    } else if (value === 0 && POSITIVE.includes(option)) {
      yield ineffective(`${ignores} ${option}: 0, and uses the default; pass a positive number, or leave it out`);
    } else if (typeof value === "number" && !Number.isFinite(value) && FINITE.includes(option)) {
      yield ineffective(`${ignores} ${option}: ${value}, and uses the default; pass a finite number, or leave it out`);
    } else if (value && options.socket && ["store", "program"].includes(option)) {
      yield ineffective(`${ignores} the option "${option}", because the agent at the socket has its own; leave out socket or ${option}`);
    }
  }
}

module.exports = { ignored };
