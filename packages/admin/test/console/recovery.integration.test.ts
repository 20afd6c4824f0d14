import { expect, it } from "vitest";
import { openPage, startSink } from "./browser.ts";
import { runProcess } from "./process.ts";

it("loads each page that was opened during an outage, and leaves no error behind", async () => {
  const mqb = await runProcess("out.jsonl");
  const { page, shows } = await openPage(mqb.url);
  await shows(/^Live$/);

  const pages = {
    "page=configuration": "Valid: 1 route",
    "route=orders": "Guarantee",
    "route=orders&tab=dead-letters": "No dead letters",
    "page=routes": /^Healthy$/,
  };
  for (const [fragment, content] of Object.entries(pages)) {
    await mqb.kill();
    await shows(/^Disconnected$/);
    await page.goto(`${mqb.url}/#${fragment}`);
    await mqb.start();

    await shows(/^Live$/);
    await shows(content);
    await expect.poll(() => page.getByRole("alert").allTextContents()).toEqual([]);
  }
});

it("notices a frozen process, offers no action meanwhile, and continues with it", async () => {
  const mqb = await runProcess("out.jsonl");
  const { button, click, shows } = await openPage(`${mqb.url}#route=orders`);
  await shows("Guarantee");

  mqb.signal("SIGSTOP");
  await shows(/^Disconnected$/);
  await shows("The values below are from");
  expect(await button("Pause").isDisabled()).toBe(true);

  mqb.signal("SIGCONT");
  await click("button", "Pause");
  await shows(/^Paused$/);
});

it("keeps a typed correction through a restart, and follows a reload of the configuration", async () => {
  const sink = await startSink(422);
  const mqb = await runProcess(sink.url);
  const { page, rows, button, click, shows } = await openPage(`${mqb.url}#route=orders&tab=send`);
  await click("button", "Send");
  await click("link", "See why.");
  await rows.click();
  await click("button", "Edit…");
  await page.getByLabel("Edited payload").fill("corrected");

  await mqb.kill();
  await button("Replay with this payload").click({ force: true });
  await shows(/^Disconnected$/);
  sink.status = 200;
  await mqb.start();
  await click("button", "Replay with this payload");
  await shows("Replayed 1 message.");
  expect(sink.accepted).toEqual(["corrected"]);

  await click("link", "Overview");
  await page.locator(".step.sink", { hasText: sink.url }).waitFor();
  await mqb.configure("elsewhere.jsonl");
  await fetch(`${mqb.url}/api/v1/config_reload`, { method: "POST" });
  await page.locator(".step.sink", { hasText: "elsewhere.jsonl" }).waitFor();
});
