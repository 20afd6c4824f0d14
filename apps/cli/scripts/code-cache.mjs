// code-cache.mjs BUNDLE FOLDER: runs a small route and a small copy in FOLDER with the bundled command, then keeps what V8 has compiled; and the
// texts that depend on nothing.
import { renameSync, writeFileSync } from "node:fs";
import { keepTexts } from "./kept-texts.mjs";
import { cachePath, loadCommand } from "./load-command.mjs";

const [bundle, folder] = process.argv.slice(2);
process.chdir(folder);
process.env.RUST_LOG = "warn";
writeFileSync("rows.csv", 'a,b\n1,"x"\n');
const { exports, script } = loadCommand(bundle);
keepTexts(bundle, exports.staticTexts());
process.on("exit", (code) => {
  if (code !== 0) return;
  const path = cachePath(bundle);
  writeFileSync(`${path}.new`, script.createCachedData());
  renameSync(`${path}.new`, path);
});
const route = {
  input: { file: { path: "rows.csv", format: "raw" } },
  output: { file: { path: "lines", format: "raw" } },
};
const fields = Object.entries({ ...route, exit_on_empty: true });
writeFileSync(
  "mqb.yaml",
  `routes:\n  rows:\n${fields.map(([key, value]) => `    ${key}: ${JSON.stringify(value)}\n`).join("")}`,
);
// The first one must not end the process.
const { exit } = process;
process.exit = (code) => code === 0 || exit(code);
await exports.runProcess(["run", "--config", "mqb.yaml", "--no-ui", "--no-metrics"]);
process.exit = exit;
await exports.runProcess(["copy", "rows.csv", "rows.jsonl"]);
