import { describe, expect, it } from "vitest";
import { createRedactor, listValues, withoutComments } from "../src/index.ts";
import { checkText } from "./support.ts";

const SECRET = 'q8Zr/Tk2+ "it\'s" \\<&ü>%?~Lm9xW==';
const base64 = (text: string): string => Buffer.from(text).toString("base64");
const json = (text: string): string => JSON.stringify(text).slice(1, -1);
const unicodeEscape = (char: string): string => `\\u${char.charCodeAt(0).toString(16).padStart(4, "0")}`;

const FORMS: Record<string, (secret: string) => string> = {
  Base64: base64,
  "Base64 after one byte": (secret) => base64(`:${secret}`),
  "Base64 after two bytes": (secret) => base64(`u:${secret}`),
  "Base64 inside other text": (secret) => base64(`\0user\0${secret} and more`),
  Base64url: (secret) => Buffer.from(`app:${secret}`).toString("base64url"),
  "percent-encoding": encodeURIComponent,
  "percent-encoding, twice": (secret) => encodeURIComponent(encodeURIComponent(secret)),
  "percent-encoding that keeps slashes": (secret) => encodeURIComponent(secret).replaceAll("%2F", "/"),
  "form encoding": (secret) => new URLSearchParams({ "": secret }).toString().slice(1),
  JSON: json,
  "JSON inside JSON": (secret) => json(json(secret)),
  "the JSON of Go and PHP": (secret) =>
    json(secret)
      .replace(/[<>&ü]/g, unicodeEscape)
      .replaceAll("/", "\\/"),
  SQL: (secret) => secret.replaceAll("'", "''"),
  HTML: (secret) => secret.replaceAll("&", "&amp;").replaceAll("<", "&lt;").replaceAll("'", "&#39;"),
};

describe("a secret is masked in", () => {
  it.each(Object.entries(FORMS))("%s", (_, encode) => {
    const redactor = createRedactor();
    redactor.add(SECRET);
    expect(redactor.text(`got (${encode(SECRET)}) instead`)).toBe("got (***) instead");
  });

  it("JSON, however long it is", () => {
    const redactor = createRedactor();
    redactor.add(SECRET.repeat(2000));
    expect(redactor.text(json(SECRET.repeat(2000))).replaceAll("*", "")).not.toContain("q8Zr/Tk2");
  });

  it.each([{ url: "http://app:p%2F@h" }, { username: "app", password: "p/" }, { basic_auth: ["app", "p/"] }])(
    "Basic authentication, however short it is: %j",
    (config) => {
      const redactor = createRedactor();
      redactor.learn(config);
      expect(redactor.text(`got ${base64("app:p/")}`)).toBe("got ***");
    },
  );
});

it("other Base64 text is kept", () => {
  const redactor = createRedactor();
  for (const secret of [SECRET, "abcd", "postgres"]) redactor.add(secret);
  expect(redactor.text(base64("abcd postgres q8Zr"))).toBe(base64("abcd postgres q8Zr"));
});

it("a text that almost matches a secret does not cause exponential backtracking", () => {
  const redactor = createRedactor();
  for (const unit of ['\\"', "'", "%25"]) {
    redactor.add(`a${unit.repeat(60)}!`);
    const text = `a${json(json(unit)).repeat(100)}`;
    expect(redactor.text(text)).toBe(text);
  }
});

describe("the list of values", () => {
  const shown = (text: string, environment: Record<string, string> = {}): string => {
    const { configuration, checked } = checkText(text, environment);
    return JSON.stringify(listValues(configuration, checked));
  };

  it.each(['head"tail9', "head tail9", "${V}"])("shows no part of the query parameter token=%s", (value) => {
    const text = `r: {input: {file: {path: 'https://h/x?token=${value}&page=2'}}}`;
    expect(shown(text, { V: 'head"&tail9' })).toContain("https://h/x?token=***&page=2");
  });

  it("masks an entry of env_vars that is unused or overridden", () => {
    const text = "env_vars: {OLD: hunter22, B: hunter33, C: orders}\nr: {input: {file: {path: $B/$C}}}";
    expect(shown(text, { B: "b" })).not.toContain("hunter");
    expect(shown(text, { B: "b" })).toContain('{"path":["env_vars","C"],"value":"orders"');
  });
});

it("comments are masked, and values with a # are not", () => {
  const text = 'a: "x # y" # was hunter22\r\n# it is hunter22\nb: |\n  # z\nc: [1, # hunter22\n  2]\n';
  expect(withoutComments(text)).toBe('a: "x # y" # ***\r\n# ***\nb: |\n  # z\nc: [1, # ***\n  2]\n');
});
