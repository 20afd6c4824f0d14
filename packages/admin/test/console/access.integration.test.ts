import { operations } from "@mqb/host";
import { freePort } from "@mqb/testkit";
import { expect, it } from "vitest";
import { serve } from "../support.ts";
import { openConsole, startSink } from "./browser.ts";

it("disables every change for the read-only token, and explains why", async () => {
  const { page, click, shows } = await openConsole({ password: "read-token" });
  const isDisabled = (name: string) => page.getByRole("button", { name, exact: true }).isDisabled();
  await shows("You logged in with the read-only token");
  await click("link", "orders");
  await click("link", "Send a message");
  expect([await isDisabled("Pause"), await isDisabled("Send")]).toEqual([true, true]);
  await click("link", "Configuration");
  await shows("Valid: 1 route");
  expect(await isDisabled("Reload from file")).toBe(true);
});

it("lists the replicas, and shows and controls the selected one", async () => {
  const other = await serve((await startSink()).url, { token: "test-token" });
  const address = new URL(other.url).host;
  const absent = `127.0.0.1:${await freePort()}`;
  const { page, host, click, shows } = await openConsole({ replicas: [address, absent] });
  const replicas = page.getByRole("region", { name: "Replicas" });
  await replicas.getByRole("row", { name: `${absent} Unreachable` }).waitFor();
  await replicas.getByRole("row", { name: /orders Healthy/ }).waitFor();

  await click("link", address);
  await shows(`This is the replica ${address}`);
  await click("link", "orders");
  await click("button", "Pause");
  await shows(/^Paused$/);

  expect(await other.host.execute(operations.routesList, {})).toMatchObject([{ paused: true }]);
  expect(await host.execute(operations.routesList, {})).toMatchObject([{ paused: false }]);
});
