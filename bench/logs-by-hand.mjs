// node bench/logs-by-hand.mjs IN OUT: turns an access log into JSON lines with one RegExp and JSON.stringify.
import { closeSync, createReadStream, openSync, writeFileSync } from "node:fs";

const LINE = /^(\S+) (\S+) (\S+) \[([^\]]+)\] "(?:(\S+) (\S+) ([^"]+)|[^"]*)" (\d{3}) (\d+) "([^"]*)" "([^"]*)"$/;

const [input, output] = process.argv.slice(2);
const file = openSync(output, "w");
let rest = "";

for await (const chunk of createReadStream(input, "utf8")) {
  const lines = (rest + chunk).split("\n");
  rest = lines.pop();

  let text = "";
  for (const line of lines) {
    const [, client, ident, user, time, method, path, protocol, status, bytes, referer, user_agent] = LINE.exec(line);
    const row = {
      client,
      ident,
      user,
      time,
      method,
      path,
      protocol,
      status: +status,
      bytes: +bytes,
      referer,
      user_agent,
    };
    text += `${JSON.stringify(row)}\n`;
  }
  writeFileSync(file, text);
}
closeSync(file);
