import { createBridge, createRegistry } from "@mqb/core";
import standard from "@mqb/standard";
import { expect, it } from "vitest";
import plugin from "../../src/index.ts";

function problems(more: Readonly<Record<string, unknown>>): string[] {
  const input = { sqlx: { url: "postgres://u@h/d", table: "t", publication: "p", ...more } };
  const checked = createBridge({ registry: createRegistry([standard, plugin]) }).check("r", {
    input,
    output: { null: {} },
  });
  return checked.problems.map(({ level, path, message }) => `${level} ${path} ${message}`);
}

it("an sqlx input with a publication is validated as a change source", () => {
  expect(problems({ slot_name: "s", create_publication: true })).toEqual([]);
  const first = (more: Readonly<Record<string, unknown>>): string | undefined => {
    const all = problems(more);
    expect(all).toHaveLength(1);
    return all[0];
  };
  expect(first({ publication: "a-b" })).toMatch(/^error input,sqlx,publication .*63 letters/);
  expect(first({ slot_name: "Big" })).toMatch(/^error input,sqlx,slot_name .*63 lowercase letters/);
  expect(first({ url: "postgres://h/d" })).toMatch(/^error input,sqlx,url .*has no user/);
  expect(first({ url: "postgres://u@h/d?nosuch=1" })).toMatch(/^error input,sqlx,url .*nosuch/);
  expect(first({ tls: { cert_file: "c.pem" } })).toMatch(/^error input,sqlx,tls,?.* .*key_file/);
  expect(problems({ url: "postgres://localhost/d", username: "u", password: "p@w" })).toEqual([]);
});
