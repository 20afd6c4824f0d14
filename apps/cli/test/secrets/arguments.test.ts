import { createRedactor } from "@mqb/config";
import { describe, expect, it } from "vitest";
import { inProcessFolder } from "../support/in-process.ts";

const scratch = inProcessFolder();

describe("a secret in an argument", () => {
  it.each([
    ["a configuration that is a URL", ["run", "-c", "https://u:hunter22@h/conf.yml"]],
    ["a configuration that is a URL, with a short password", ["run", "-c", "https://u:h~@h/conf.yml"]],
    ["a connection string", ["copy", "Server=x;Password=hunter22", "null:"]],
    ["a connection string with the password first", ["copy", "null:", "Password=hunter22;Server=x"]],
    ["the name of a topic", ["copy", "static:x", "memory://user:hunter22@x", "--limit", "1"]],
    ["an unknown scheme", ["copy", "nosuch://u:hunter22@h", "null:"]],
    ["an unknown command", ["https://u:hunter22@h"]],
  ])("is not shown: %s", async (_, args) => {
    const { stdout, stderr } = await scratch.mqb(args);
    expect(stderr).not.toBe("");
    expect(stdout + stderr).not.toMatch(/hunter22|h~/);
  });
});

describe("a password with an unencoded slash", () => {
  it("is rejected if the URI would parse as a host, port and path", async () => {
    const { code, stderr } = await scratch.mqb(["copy", "mqtt://user:123/rest@host", "null:"]);
    expect([code, stderr]).toEqual([1, expect.stringContaining("MQB_CONFIG_URI_PASSWORD")]);
    expect(stderr).not.toMatch(/123|rest/);
  });

  it.each(["http://user:123/rest@host", "amqp://user:p@ssed/rest@host"])("is redacted in parts: %s", (url) => {
    const redactor = createRedactor();
    redactor.learn({ url });
    const { host, pathname } = new URL(url);
    expect(redactor.text(`cannot connect to ${host}, path ${pathname}`)).not.toMatch(/123|ssed|rest/);
  });
});
