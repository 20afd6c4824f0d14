import { isMqbError } from "@mqb/core/plugin";
import { describe, expect, it } from "vitest";
import { parseUri } from "../src/index.ts";
import { routeLines } from "./lint/support.ts";

const RAW = "p@ss#1:%$^/x";
const message = (uri: string): string => {
  try {
    parseUri(uri, "output", {});
    return "accepted";
  } catch (error) {
    return isMqbError(error) ? `${error.code} ${error.message} ${error.hint}` : String(error);
  }
};

describe("a URL password with unencoded delimiters", () => {
  it.each([RAW, "a/b", "a?b", "a#b", "a/b?c=d&e", "p@ss/w?rd#1"])("is rejected in a configuration: %s", (password) => {
    const url = JSON.stringify(`amqp://svc:${password}@localhost/%2Fteam`);
    const lines = routeLines(`input: {memory: {topic: a}}, output: {my_broker: {url: ${url}}}`);
    expect(lines).toContainEqual(
      expect.stringMatching(
        /^error MQB_LINT_URL_PASSWORD .*the password in "url" of "my_broker".*percent-encode.*"password"/,
      ),
    );
    expect(lines.join()).not.toContain(password);
  });

  it.each([RAW, "a/b", "a?b", "a#b"])("is rejected in a URI: %s", (password) => {
    const text = message(`amqp://svc:${password}@localhost/x`);
    expect(text).toMatch(/^MQB_CONFIG_URI_PASSWORD the password in "amqp:\/\/svc:\*\*\*@localhost\/x".*percent-encode/);
    expect(text).not.toContain(password);
  });

  it.each([
    `amqp://svc:${encodeURIComponent(RAW)}@localhost/%2Fteam%20a`,
    "amqp://svc:p@ss@localhost/x",
    "http://localhost:8080/@scope/x",
    "http://u:p@localhost:8080/@scope/x?mail=a@b.c",
    "kafka://a:9092,b:9092/?client=x@y",
    "http://[::1]:80/@x",
    "tcp://*:5555?x=@y",
    "http://host/a:b@c",
    "postgres://u:${PW}@h/db?x=a@b",
  ])("is not reported in %s", (url) => {
    expect(message(url.replace("${PW}", "x"))).toBe("accepted");
    const lines = routeLines(`input: {memory: {topic: a}}, output: {http: {url: ${JSON.stringify(url)}}}`);
    expect(lines.join()).not.toContain("URL_PASSWORD");
  });

  it("is detected in a variable that holds the whole URL", () => {
    const lines = routeLines('input: {memory: {topic: a}}, output: {my_broker: {url: "${URL}"}}', {
      URL: "amqp://u:a/b@h",
    });
    expect(lines).toContainEqual(expect.stringContaining("MQB_LINT_URL_PASSWORD"));
  });

  it("is explained by a connector that rejects the URL before the lint runs", () => {
    const lines = routeLines('input: {memory: {topic: a}}, output: {amqp: {url: "amqp://u:a/b@h"}}');
    expect(lines).toEqual([expect.stringMatching(/^error .*percent-encode/)]);
  });
});
