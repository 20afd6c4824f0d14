// node plain-loop.mjs IN OUT: parses and writes each JSON line. Its cost is the unit of steps.mjs.
import { createReadStream, openSync, writeFileSync } from "node:fs";

const [input, output] = process.argv.slice(2);
const file = openSync(output, "w");
let unfinished = "";

for await (const chunk of createReadStream(input, "utf8")) {
  const lines = (unfinished + chunk).split("\n");
  unfinished = lines.pop();

  let text = "";
  for (const line of lines) text += `${JSON.stringify(JSON.parse(line))}\n`;
  writeFileSync(file, text);
}
