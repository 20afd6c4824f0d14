// Loads the installed zod, unless the mqb command has in memory the version with which this package was built. A second copy
// is about 100 modules, and would be the largest part of a plugin's startup. The build fills in the version.
module.exports = Reflect.get(globalThis, Symbol.for("mqb.zod@VERSION")) ?? require("zod");
