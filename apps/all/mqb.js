#!/usr/bin/env node
// Runs @mqb/cli with the plugins that this package depends on. With pnpm they are not installed next to the CLI.
import { existsSync } from "node:fs";
import { createRequire } from "node:module";
import { delimiter, join } from "node:path";

const require = createRequire(import.meta.url);
const scopes = require.resolve.paths("@mqb/cli").map((directory) => join(directory, "@mqb"));
const scope = scopes.find((directory) => existsSync(join(directory, "cli")));
process.env.MQB_PLUGIN_DIR = [process.env.MQB_PLUGIN_DIR, scope].filter(Boolean).join(delimiter);
require(join(scope, "cli", require("@mqb/cli/package.json").bin.mqb));
