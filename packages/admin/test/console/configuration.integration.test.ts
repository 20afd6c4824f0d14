import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { expectAccessible, openConsole } from "./browser.ts";

it("shows the configuration as written, and validates and keeps a draft", async () => {
  const { page, cwd, click, shows } = await openConsole();
  await click("link", "Configuration");
  await shows("Valid: 1 route");
  const editor = page.getByLabel("Configuration in YAML");
  const written = readFileSync(join(cwd, "mqb.yaml"), "utf8");
  expect(await editor.inputValue()).toBe(written);
  await editor.fill(`${written}# edited\n`);
  await shows(/^Draft$/);
  await shows("Valid: 1 route");
  expect(await page.getByText(/plain text|Do not replace/).count()).toBe(0);
  await editor.fill((await editor.inputValue()).replace("reconnect_interval_ms", "reconect_interval_ms"));
  await shows('did you mean "reconnect_interval_ms"');
  await click("link", "Routes");
  await click("link", "Configuration");
  await click("button", "Line 4");
  await expectAccessible(page);

  await click("button", "Discard draft");
  writeFileSync(join(cwd, "mqb.yaml"), written.replace("${SINK_PASSWORD}", "literal-password"));
  await shows("Do not replace the file with this text.");
  expect(await editor.inputValue()).toContain("//user:***@");
});

it("sets a draft aside when the file changes, and never calls a broken file valid", async () => {
  const { page, cwd, click, shows, visibleText } = await openConsole();
  const editor = page.getByLabel("Configuration in YAML");
  const written = readFileSync(join(cwd, "mqb.yaml"), "utf8");
  const reloadWith = async (text: string): Promise<void> => {
    writeFileSync(join(cwd, "mqb.yaml"), text);
    await click("button", "Reload from file");
  };
  await click("link", "Configuration");
  await editor.fill(`${written}# draft\n`);

  await reloadWith(`${written}# newer\n`);
  await shows("The file has changed since you made your draft.");
  expect(await editor.inputValue()).toBe(`${written}# newer\n`);
  await click("button", "Restore draft");
  expect(await editor.inputValue()).toBe(`${written}# draft\n`);

  await reloadWith("routes:\n  orders: [\n");
  await shows(/The file has a syntax error.*mqb\.yaml:\d+/);
  expect([await visibleText(/^Valid/).count(), await editor.count()]).toEqual([0, 0]);

  await reloadWith(`${written}plugins: 7\n`);
  await shows(/^1 error$/);
});
