module.exports = {
  output: "standalone",
  outputFileTracingIncludes: { "/*": ["node_modules/@tenure-client/**/*"] },
};
