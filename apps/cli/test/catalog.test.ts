import { fileURLToPath } from "node:url";
import { describe, expect, it } from "vitest";
import { inProcessFolder } from "./support/in-process.ts";

const folder = inProcessFolder();
const ALL_PLUGINS = { MQB_PLUGIN_DIR: fileURLToPath(new URL("../../../plugins", import.meta.url)) };
const ECHO = fileURLToPath(new URL("fixtures/echo.mjs", import.meta.url));

describe("mqb list", () => {
  it("groups endpoints by category, followed by the steps", async () => {
    const { code, stdout } = await folder.mqb(["list", "--plugin", ECHO]);
    expect(code).toBe(0);
    expect(stdout).toMatch(/^storage:\n {2}file .*^structural:\n {2}fanout .*^extension:\n {2}echo .*^steps:.*retry/ms);
  });

  it("names each system by the scheme that users type, with its own summary", async () => {
    const { stdout } = await folder.mqb(["list"], ALL_PLUGINS);

    for (const entry of [
      /s3 +.*S3/,
      /gs +.*Google/,
      /sqs +.*SQS/,
      /sns +.*SNS/,
      /postgres +PostgreSQL tables/,
      /mysql +MySQL tables/,
    ])
      expect(stdout).toMatch(new RegExp(`^ {2}${entry.source}`, "m"));
    expect(stdout).not.toMatch(/\b(?:aws|sqlx|inputs?|outputs?|sinks?|middlewares?)\b/);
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
    const { stdout } = await folder.mqb(["describe", "retry", "--all"]);
    expect(stdout).toMatch(
      /^retry \(step\): .*\n\n {2}examples:\n {4}# .*\n {4}mqb copy .*^ {2}after a uri: +\|retry\n/ms,
    );
    expect(stdout).toMatch(/^ {4}max_attempts .*\(integer.*, default 3\)$/m);
  });

  it.each([
    ["postgres", "postgres", "sqlx"],
    ["mariadb", "mariadb", "sqlx"],
    ["rabbitmq", "rabbitmq", "amqp"],
    ["s3://", "s3", "object_store"],
    ["object_store", "s3", "object_store"],
    ["aws", "aws", "aws"],
    ["csv", "file", "file"],
    ["mongo", "mongodb", "mongodb"],
  ])("finds one endpoint for %s, with the common options first", async (name, scheme, endpoint) => {
    const { endpoints } = JSON.parse((await folder.mqb(["describe", name, "--json"], ALL_PLUGINS)).stdout);
    expect(endpoints).toMatchObject([{ scheme, endpoint }]);
    expect(endpoints[0].params[0].group).toBe("common");
  });

  it("groups options by role and mode", async () => {
    const { stdout } = await folder.mqb(["describe", "postgres", "--all"], ALL_PLUGINS);
    expect(stdout).toMatch(
      /^ {2}common:\n {4}url .*^ {2}connection:.*^ {4}tls\.ca_file .*^ {2}target:.*^ {4}bulk_copy .*^ {2}source as a queue:\n {4}delete_after_read /ms,
    );
  });

  it.each([
    ["postgres", "uri: postgres://app@localhost/shop"],
    ["mariadb", "uri: mysql://app@localhost/shop"],
    ["limiter", "- limiter: { messages_per_second: 250 }"],
  ])("shows a route with %s, and points to --all", async (name, line) => {
    const { stdout } = await folder.mqb(["describe", name], ALL_PLUGINS);
    expect(stdout).toContain(line);
    expect(stdout).toContain(`mqb describe ${name} --all`);
  });

  it("shows a route and the options of a plugin that declares no examples", async () => {
    const { stdout } = await folder.mqb(["describe", "echo", "--plugin", ECHO]);
    expect(stdout).toMatch(/from: \{ echo: \{\} \}\n.*common options:\n.*mode +\(live, snapshot, kept\)/s);
  });

  it("points to mqb list for an unknown name", async () => {
    expect(await folder.mqb(["describe", "zzzzzzzz"])).toMatchObject({
      code: 1,
      stderr: expect.stringContaining("mqb list"),
    });
  });
});

it("mqb describe wraps text between words, and leaves commands whole", async () => {
  const wide = await folder.mqb(["describe", "filter"]);
  const narrow = await folder.mqb(["describe", "filter"], { COLUMNS: "80" });

  expect(narrow.stdout.split("\n").filter((line) => line.length > 80 && !line.includes("mqb copy"))).toEqual([]);
  expect(narrow.stdout.split(/\s+/)).toEqual(wide.stdout.split(/\s+/));
});
