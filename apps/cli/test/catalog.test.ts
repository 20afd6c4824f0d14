import { fileURLToPath } from "node:url";
import { describe, expect, it } from "vitest";
import { inProcessFolder } from "./support/in-process.ts";

const folder = inProcessFolder();
const ECHO = fileURLToPath(new URL("fixtures/echo.mjs", import.meta.url));

describe("mqb list", () => {
  it("groups endpoints by category, followed by the middlewares", async () => {
    const { code, stdout } = await folder.mqb(["list", "--plugin", ECHO]);
    expect(code).toBe(0);
    expect(stdout).toMatch(
      /^storage:\n {2}file .*^structural:\n {2}fanout .*^extension:\n {2}echo .*^middlewares:.*retry/ms,
    );
  });

  it("prints endpoints and middlewares as JSON", async () => {
    expect(Object.keys(JSON.parse((await folder.mqb(["list", "--json"])).stdout))).toEqual([
      "endpoints",
      "middlewares",
    ]);
  });
});

describe("mqb describe", () => {
  it("returns the URI syntax and the parameters of an endpoint", async () => {
    const { endpoints, middlewares } = JSON.parse((await folder.mqb(["describe", "file", "--json"])).stdout);
    expect(middlewares).toEqual([]);
    expect(endpoints).toMatchObject([
      { scheme: "file", endpoint: "file", category: "storage", example: "file:PATH", unknown_params: "rejected" },
    ]);
    expect(endpoints[0].params).toEqual(
      expect.arrayContaining([
        expect.objectContaining({ name: "path", type: "string", required: true }),
        expect.objectContaining({ name: "format", values: expect.arrayContaining(["csv"]), default: "normal" }),
      ]),
    );
  });

  it("prints one line per parameter of a middleware", async () => {
    const { stdout } = await folder.mqb(["describe", "retry"]);
    expect(stdout).toMatch(/^retry \(middleware\): .*\n {2}spec: +\|retry\n/);
    expect(stdout).toMatch(/^ {4}max_attempts .*\(integer.*, default 3\)$/m);
  });

  it("points to mqb list for an unknown name", async () => {
    expect(await folder.mqb(["describe", "zzzzzzzz"])).toMatchObject({
      code: 1,
      stderr: expect.stringContaining("mqb list"),
    });
  });
});
