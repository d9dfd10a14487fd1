"use strict";

const { types } = require("node:util");

class TenureError extends Error {
  /** @param {string} code @param {string} message @param {{cause?: unknown}} [options] */
  constructor(code, message, options) {
    super(`tenure: ${message}`, options);
    this.name = "TenureError";
    this.code = code;
  }
}

const INSTALL =
  "install the current version with `go install ./cmd/tenure` in a clone of Tenure, " +
  "and put it on the PATH or name it in TENURE_BIN. Bundlers omit the packaged command: copy node_modules/@tenure-client beside the bundle";

/** @param {string} problem what is wrong with the tenure command @param {unknown} [cause] */
const installError = (problem, cause) => new TenureError("install", `${problem}; ${INSTALL}`, { cause });

/** Creates a warning, which is reported without ending the call. @param {string} code @param {string} message */
const warning = (code, message) => Object.assign(new TenureError(code, message), { name: "TenureWarning" });

/** @type {WeakSet<any>} */
const ineffectiveOptions = new WeakSet();

/** Creates a warning that a valid option has no effect. It never ends a call, even if onError throws. @param {string} message */
function ineffective(message, code = "option") {
  const error = warning(code, message);
  ineffectiveOptions.add(error);
  return error;
}

/** @param {unknown} error */
const isIneffective = (error) => ineffectiveOptions.has(error);

/** Quotes name, if necessary, so that it can be pasted into a shell as one word. @param {string} name */
const forShell = (name) => (/^[\w./:@+-]+$/.test(name) ? name : `'${name.replaceAll("'", "'\\''")}'`);

/** Like forShell, but for a command's last argument. Adds "--" if name would look like a flag. @param {string} name */
const shellArgument = (name) => (name.startsWith("-") ? "-- " : "") + forShell(name);

/** @param {unknown} job @param {string} why */
const skipped = (job, why) =>
  warning("skipped", `this process gives up the due job "${job}" before it began (${why}); ` +
    `"tenure jobs ${shellArgument(String(job))}" shows whether another process runs it`);

/** Under Jest, errors from Node's built-in modules fail instanceof Error. @param {unknown} value @returns {value is Error} */
const isError = (value) => value instanceof Error || types.isNativeError(value);

/** @param {unknown} error */
const isAbort = (error) => typeof error === "object" && error !== null && "name" in error && error.name === "AbortError";

exports.forShell = forShell;
exports.ineffective = ineffective;
exports.installError = installError;
exports.isAbort = isAbort;
exports.isError = isError;
exports.isIneffective = isIneffective;
exports.skipped = skipped;
exports.TenureError = TenureError;
exports.warning = warning;
