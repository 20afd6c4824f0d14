import { mkdir } from "node:fs/promises";
import { fileURLToPath } from "node:url";
import { gzipSync } from "node:zlib";
import { runProcess, TempDir } from "@mqb/testkit";
import { expect, it } from "vitest";

const ROOT = fileURLToPath(new URL("../../..", import.meta.url));

it("copies compressed CSV files that match a pattern into a new table", async () => {
  await using dir = await TempDir.create();
  const copy = async (source: string, target: string): Promise<string> => {
    const args = [`${ROOT}/apps/cli/dist/mqb.cjs`, "copy", source, target, "--plugin", `${ROOT}/plugins/sqlite`];
    await using mqb = runProcess({ args, cwd: dir.path, env: { HOME: dir.path } });
    expect((await mqb.ended).code, mqb.stderr).toBe(0);
    return mqb.stdout;
  };
  await mkdir(dir.file("exports"));
  await dir.write("exports/a.csv.gz", gzipSync("id,name\n1,Ada\n"));
  await dir.write("exports/b.csv.gz", gzipSync("name,id\nGrace,2\n"));
  await copy("exports/*.csv.gz", "sqlite://shop.db?table=orders");
  const rows = (await copy("sqlite://shop.db?table=orders", "-")).trim().split("\n");
  expect(rows.sort()).toEqual(['{"id":1,"name":"Ada"}', '{"id":2,"name":"Grace"}']);
});
