"use strict";

const { accessSync, constants } = require("node:fs");

/* global __webpack_require__, __non_webpack_require__ */

/**
 * A bundler that follows require.resolve parses the command as JavaScript. Turbopack obeys the comment. By default webpack
 * obeys none here, but it drops the branch that it cannot reach.
 * @returns {string}
 */
function resolve() {
  const platform = `${process.platform}-${process.arch}`;
  // @ts-expect-error only webpack defines these names
  return typeof __webpack_require__ === "function" ? __non_webpack_require__.resolve(`@tenure-client/${platform}/bin/tenure`)
    : require.resolve(/* turbopackIgnore: true */ `@tenure-client/${platform}/bin/tenure`);
}

/**
 * Returns the path of the tenure command in this platform's package, or undefined if there is none that can run.
 * @returns {string | undefined}
 */
function packaged() {
  try {
    const path = resolve();
    accessSync(path, constants.X_OK);
    return path;
  } catch {
    return undefined; // the package is optional
  }
}

module.exports = { packaged };
