/** Runs the broker route of Getting started. */
import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { URLS } from "./clients.ts";
import { uniqueName } from "./databases.ts";
import { commandsOf, createShell, ROOT } from "./shell.ts";

const routeOf = (page: string) => /^```yaml\n(.*?)^```/ms.exec(readFileSync(`${ROOT}/${page}`, "utf8"))?.[1] ?? "";

it("the route of Getting started stores a payment and keeps an invalid message", async () => {
  const page = "docs/start/getting-started.md";
  const stream = `${URLS.REDIS}?stream=${uniqueName()}`;
  const adapt = (text: string) => text.replace("redis://localhost:6379?stream=payments", stream);
  const [run = "", send = "", print = "", listLetters = ""] = commandsOf(page).slice(-4).map(adapt);
  const { dir, start, succeed } = await createShell();
  await dir.write("payments.yaml", adapt(routeOf(page)));

  const mqb = start(run);
  await mqb.line(/Started 1 of 1 /);
  await succeed(send);

  await expect.poll(async () => (await succeed(print)).lines).toEqual(['{"id":1,"amount":250}']);
  await expect.poll(async () => (await succeed(listLetters)).stdout).toContain("MQB_");
  expect(await mqb.kill("SIGINT")).toMatchObject({ code: 0 });
});
