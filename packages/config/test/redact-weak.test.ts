import { expect, it } from "vitest";
import { createRedactor } from "../src/redact/redactor.ts";

function redact(password: string, text: string): string {
  const redactor = createRedactor();
  redactor.learn({ url: `postgres://user:${password}@localhost/db` });
  return redactor.text(text);
}

it.each([
  ["pass", "the password is written in plain text; rows are passed over; let it pass"],
  ["password", 'the password in "url" is wrong: set cert_password, or "password" of "nats"'],
  ["postgres", "install @mqb/postgres for postgres_cdc and postgres://localhost/db"],
  ["over", "the overflow is discovered"],
])("leaves fixed text intact when the password is %s", (password, text) => {
  expect(redact(password, text)).toBe(text);
});

it.each([
  ["pass", "postgres://user:pass@localhost/db", "postgres://user:***@localhost/db"],
  ["postgres", "postgres://postgres:postgres@localhost/db", "postgres://postgres:***@localhost/db"],
  ["pass", 'invalid value "pass" in [u, pass]', 'invalid value "***" in [u, ***]'],
  ["password", "password: password", "password: ***"],
  ["pass", "login=pass was rejected", "login=*** was rejected"],
  ["swordfish", "the server rejected swordfish again", "the server rejected *** again"],
  ["swordfish", "u%3Aswordfish and a\\nswordfish", "u%3A*** and a\\n***"],
  ["hunter2", "xhunter2x", "x***x"],
])("masks %s in %s", (password, text, expected) => {
  expect(redact(password, text)).toBe(expected);
});
