"use strict";

const { accessSync, constants } = require("node:fs");

/**
 * Returns the path of the tenure command in this platform's package, or undefined if there is none that can run.
 * @returns {string | undefined}
 */
function packaged() {
  try {
    // Without these comments, a bundler parses the command as JavaScript.
    const path = require.resolve(/* webpackIgnore: true */ /* turbopackIgnore: true */ `@tenure-client/${process.platform}-${process.arch}/bin/tenure`);
    accessSync(path, constants.X_OK);
    return path;
  } catch {
    return undefined; // the package is optional
  }
}

module.exports = { packaged };
