import { expect, it } from "vitest";
import { inProcessFolder } from "./support/in-process.ts";

const folder = inProcessFolder();
const URL_OF_FILE = "https://example.invalid/items.csv";
const DOWNLOAD_ROUTE = JSON.stringify({ routes: { r: { input: { download: { url: URL_OF_FILE } }, output: null } } });

it.each([
  [["verify", "sqlite:a.db", "sqlite:b.db"], "@mqb/verify"],
  [["verify", "--repair", "sqlite:a.db", "sqlite:b.db"], "@mqb/verify"],
  [["mcp"], "@mqb/mcp"],
  [["copy", URL_OF_FILE, "-"], "@mqb/http @mqb/download"],
  [["copy", "-", URL_OF_FILE], "@mqb/http"],
  [["run", "--config-str", DOWNLOAD_ROUTE], "@mqb/download"],
])("mqb %j prints the line that installs %s", async (args, packages) => {
  expect(await folder.mqb(args)).toMatchObject({
    code: args[0] === "copy" ? 3 : 1,
    stdout: "",
    stderr: expect.stringContaining(`\`npm i ${packages}\``),
  });
});

it("the help lists the commands whose packages are missing", async () => {
  const { stdout } = await folder.mqb(["--help"]);
  for (const command of ["verify", "mcp"]) expect(stdout).toMatch(new RegExp(`^More: .* ${command},`, "m"));
});
