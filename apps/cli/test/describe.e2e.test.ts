import { tmpdir } from "node:os";
import { fileURLToPath } from "node:url";
import type { OutputOf, operations } from "@mqb/host";
import { expect, it } from "vitest";
import { inProcessFolder } from "./support/in-process.ts";
import { runMain } from "./support/main.ts";

const env = {
  MQB_PLUGIN_DIR: fileURLToPath(new URL("../../../plugins", import.meta.url)),
  COLUMNS: "100",
  KEY: Buffer.alloc(32, "key").toString("base64"),
};
const folder = inProcessFolder();

const listing = await runMain(["list", "--json"], { cwd: tmpdir(), env });
const { endpoints, middlewares } = JSON.parse(listing.stdout) as OutputOf<typeof operations.catalog>;
const names = new Set([
  ...endpoints.flatMap(({ scheme, endpoint, aliases }) => [scheme, endpoint, ...aliases]),
  ...middlewares.map(({ name }) => name),
]);

it.each([...names])("mqb describe %s fits on a screen, and shows a valid route", async (name) => {
  const { stdout } = await folder.mqb(["describe", name], env);
  const screenLines = stdout
    .trimEnd()
    .split("\n")
    .flatMap((line) => line.match(/.{1,100}/g) ?? [""]);
  expect(screenLines.length).toBeLessThanOrEqual(40);

  const [, yaml = ""] = /in mqb\.yaml:\n((?: {4}.*\n)+)/.exec(stdout) ?? [];
  expect(yaml).toMatch(/ from:.* to:/s);
  folder.write("example.yaml", yaml);
  folder.write("enrich.ts", "export default (message) => message;");
  const checked = await folder.mqb(["check", "example.yaml"], env);
  expect(checked.code, yaml + checked.stdout).toBe(0);
});
