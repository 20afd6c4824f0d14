// Loads the installed zod, unless the mqb command already has the same version in memory. A second copy is about 100 modules,
// and would be the largest part of a plugin's startup.
const { version } = require("zod/package.json");

module.exports = Reflect.get(globalThis, Symbol.for(`mqb.zod@${version}`)) ?? require("zod");
