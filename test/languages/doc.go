// Package languages tests the guide's recipes for Python and Node, and the complete programs of the manual.
// The tests install the built clients outside the checkout, and use the command in TENURE_BIN.
// They need npm and Python's servers, so they run only with -packages, which "make clients" passes.
// "make round ONLY=days" adds the costly recipes, the deployments and all frameworks.
package languages
