import { describe, expect, it } from "vitest";
import { candidatesOf } from "../src/client/connect.ts";
import { parseAddress, target } from "../src/client/url.ts";

describe("a URL", () => {
  it.each(["/", "?", "#"])("does not reveal a password with an unencoded %s", (sign) => {
    for (const password of [`12${sign}secret`, `12${sign}a/secret`, `12${sign}a?secret=1`]) {
      const url = `postgres://user:${password}@db/shop`;
      expect(parseAddress(url)).toContain("percent-encoded");
      expect(parseAddress(url)).not.toContain("secret");
      expect(target(url)).toBe("postgres");
    }
  });

  it("may contain percent-encoded delimiters", () => {
    const url = "postgres://us%40er:p%2F%3F%23%40w@db/sh%40op?application_name=a%40b";
    expect(parseAddress(url)).toMatchObject({
      username: "us@er",
      password: "p/?#@w",
      database: "sh@op",
      applicationName: "a@b",
    });
  });
});

describe("a libpq URL", () => {
  it.each([
    ["postgres://h1:5433,h2,[::1]:5434/db", "postgres://h1:5433,h2:5432,::1:5434/db"],
    ["postgresql:///db?host=h1,h2&port=5433", "postgres://h1:5433,h2:5433/db"],
    ["postgres://u@?hostaddr=10.0.0.1&dbname=db", "postgres://10.0.0.1:5432/db"],
    ["postgres://%2Frun%2Fpostgresql/db", "postgres:///run/postgresql:5432/db"],
  ])("%s names its hosts", (url, expected) => expect(target(url)).toBe(expected));

  it("prefers parameters to the credentials before the host", () => {
    expect(parseAddress("postgres://a:b@h/db?user=u&password=p+w%26")).toMatchObject({
      username: "u",
      password: "p+w&",
    });
  });

  it.each([
    ["postgres:///db", "no host"],
    ["postgres://h:99999/db", "invalid port"],
    ["postgres://h1,h2/db?port=1,2,3", "hosts and ports differ"],
    ["postgres://h/db?connect_timeout=soon", "an integer"],
    ["postgres://h/db?target_session_attrs=leader", "read-write"],
    ["postgres://h/db?sslcert=c.pem", "sslkey"],
    ["postgres://h/db?constructor=1", "not supported"],
  ])("%s is rejected", (url, reason) => expect(parseAddress(url)).toContain(reason));

  it("does not prefer plaintext for a host name that starts with 127.", async () => {
    const first = async (host: string) =>
      (await candidatesOf({ url: `postgres://${host}/db` }, { baseDir: "/", path: "url" }))[0]![0]!.config.ssl;
    expect(await first("127.0.0.1")).toBe(false);
    expect(await first("127.example.com")).toBeTypeOf("object");
  });
});
