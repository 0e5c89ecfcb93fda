// Node's own modules. An ES module that esbuild has bundled can't require them, and a sandbox such as Jest's can't
// import them.
"use strict";

/** Has the modules once loadBuiltins has resolved. */
const node = /** @type {ReturnType<typeof requireAll>} */ ({});

const requireAll = () => ({
  childProcess: require("node:child_process"),
  crypto: require("node:crypto"),
  events: require("node:events"),
  fs: require("node:fs"),
  path: require("node:path"),
  performance: require("node:perf_hooks").performance,
  querystring: require("node:querystring"),
  timers: require("node:timers/promises"),
});

const importAll = async () => ({
  childProcess: await import("node:child_process"),
  crypto: await import("node:crypto"),
  events: await import("node:events"),
  fs: await import("node:fs"),
  path: await import("node:path"),
  performance: (await import("node:perf_hooks")).performance,
  querystring: await import("node:querystring"),
  timers: await import("node:timers/promises"),
});

async function loadBuiltins() {
  Object.assign(node, await Promise.resolve().then(requireAll).catch(importAll));
}

module.exports = { loadBuiltins, node };
