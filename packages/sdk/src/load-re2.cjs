"use strict";
// Loads re2js on first use, without `await`. Unlike a call of `createRequire`, a bundler can follow this `require`.
exports.loadRe2 = () => require("re2js");
