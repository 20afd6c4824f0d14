import { mkdtempSync, readFileSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { root } from "../workspace.mjs";
import { capture } from "./workspace-copy.ts";

const read = (path: string) => readFileSync(join(root, path), "utf8");
/** The commands of a page, except those that install or test mqb. */
const scriptOf = (markdown: string) =>
  Array.from(markdown.matchAll(/^```sh\n(.*?)^```/gms), ([, block]) => block)
    .join("")
    .replace(/^npm .*/gm, "");

/** Returns a function that runs a script in an empty folder that looks like a clone, and returns its output. */
function createShell() {
  const folder = mkdtempSync(join(tmpdir(), "mqb-readme-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const name of ["mqb", "examples"]) symlinkSync(join(root, name), join(folder, name));
  const env = { ...process.env, PATH: `${root}:${process.env["PATH"]}` };

  return async (script: string) => {
    const { code, output } = await capture("sh", ["-ec", script], folder, env);
    expect(code, output).toBe(0);
    return output;
  };
}

const customersIn = (output: string) => output.match(/(?<="customer":")\w+/g);

it("the README's first route fills its table once", async () => {
  const sh = createShell();
  await sh(scriptOf(read("README.md")));
  await sh(scriptOf(read("README.md")));

  const table = await sh("mqb copy 'sqlite://shop.db?table=orders' -");
  expect(customersIn(table)).toEqual(["Ada", "Grace", "Edsger"]);
  expect(table).not.toContain('"note"');
});

it("the README's handler runs", async () => {
  const [command = ""] = /(?<=`)node examples.*?(?=`)/.exec(read("README.md")) ?? [];
  expect(await createShell()(command)).toContain("Thank you, Grace!\n");
});

// tests/copy runs the routes that need servers.
it("the first route of Getting started continues at its position", async () => {
  const [withoutServer = ""] = read("docs/start/getting-started.md").split("## Read from a broker");
  const output = await createShell()(scriptOf(withoutServer));
  expect(customersIn(output)).toEqual(["Grace", "Grace", "Edsger"]);
});
