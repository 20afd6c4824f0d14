import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { afterAll, expect, it } from "vitest";
import { scratchFolder } from "../support/cli.ts";
import { runMain } from "../support/main.ts";

const LEAKING_PLUGIN = fileURLToPath(new URL("../secrets/leaking-plugin.ts", import.meta.url));
const scratch = scratchFolder();
afterAll(() => scratch.remove());

it("an unreachable mirror does not prevent a copy from completing", async () => {
  const cwd = scratch.path;
  writeFileSync(join(cwd, "in"), "1\n2\n");
  const target = "fanout:?to=file:a%3Fformat=raw&mirror=amqp://h%3Fqueue=q";
  const { code, stdout } = await runMain(
    ["copy", "file:in?format=raw", target, "--drain", "--plugin", LEAKING_PLUGIN],
    { cwd },
  );
  expect([code, stdout]).toEqual([0, expect.stringMatching(/^copied 2 rows/)]);
  expect(readFileSync(join(cwd, "a"), "utf8")).toBe("1\n2\n");
});
