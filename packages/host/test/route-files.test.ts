import { copyFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { ConfiguredRoute } from "@mqb/config";
import { createRegistry } from "@mqb/core";
import { testCertificates } from "@mqb/testkit";
import { expect, it, onTestFinished } from "vitest";
import { RouteFiles } from "../src/supervisor/route-files.ts";
import { scratchFolder } from "./support.ts";

const { client, server } = testCertificates();
const registry = createRegistry([]);
const endpoint = { http: { tls: { cert_file: "cert", key_file: "key" } } };

function filesOf(config: object) {
  const folder = scratchFolder();
  onTestFinished(folder.remove);
  const path = (name: string): string => join(folder.path, name);
  copyFileSync(client.cert, path("cert"));
  copyFileSync(client.key, path("key"));
  const route = { config, plan: { input: { input: { listener: true } } } } as ConfiguredRoute;
  return { path, files: new RouteFiles(route, { api: endpoint }, folder.path) };
}

it("the certificate of a client counts as changed once its key matches, also in a named endpoint", async () => {
  const { path, files } = filesOf({ output: { ref: "api" } });
  copyFileSync(client.cert, path("cert"));
  expect(await files.haveChanged(registry)).toBe(false);
  copyFileSync(server.cert, path("cert"));
  await expect(files.haveChanged(registry)).rejects.toThrow("key_file");
  copyFileSync(server.key, path("key"));
  expect(await files.haveChanged(registry)).toBe(true);
});

it("the certificate of a listener does not restart its route", async () => {
  const { path, files } = filesOf({ input: endpoint });
  writeFileSync(path("cert"), "");
  expect(await files.haveChanged(registry)).toBe(false);
});
