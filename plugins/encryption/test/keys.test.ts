import { inspect } from "node:util";
import { checkRoute, createRegistry } from "@mqb/core";
import file from "@mqb/file";
import standard from "@mqb/standard";
import { TempDir } from "@mqb/testkit";
import { afterEach, describe, expect, it, vi } from "vitest";
import { aes256Gcm } from "../src/cipher.ts";
import plugin from "../src/index.ts";
import { openKeyring } from "../src/keyring.ts";
import { codeOf, inspectable } from "./inspecting.ts";
import { KEY, keyring, listOf, OTHER_KEY, opener, payloads, sealer, texts } from "./support.ts";

const registry = createRegistry([standard, file, plugin]);
const memory = { memory: { topic: "t" } };

afterEach(() => vi.unstubAllEnvs());

/** Returns the diagnostics for the middleware and the file endpoint as `level CODE path: message`. */
function problems(encryption: unknown): string[] {
  const routes = [
    { input: memory, output: { ...memory, middlewares: [{ encryption }] } },
    { input: memory, output: { file: { path: "f", encryption } } },
  ];
  const [one, other] = routes.map((route) =>
    checkRoute(registry, "r", route).problems.map(
      ({ level, code, path, message }) =>
        `${level} ${code} ${path.slice(path.lastIndexOf("encryption")).join(".")}: ${message}`,
    ),
  );
  expect(other).toEqual(one);
  return one!;
}

describe("a key", () => {
  it.each([
    ["32 bytes in base64", KEY],
    ["with spaces around it", ` ${KEY}\n`],
    ["without padding", KEY.slice(0, -1)],
    ["in the alphabet for URLs", KEY.replace("A", "-")],
  ])("is accepted: %s", (_, key) => {
    expect(problems({ key })).toEqual([]);
  });

  it.each([
    [
      "too short",
      "c2hvcnQ=",
      "encryption.key: invalid configuration for encryption: key holds 5 bytes in base64; a key has 32 bytes",
    ],
    [
      "too long",
      Buffer.alloc(33).toString("base64"),
      "encryption.key: invalid configuration for encryption: key holds 33 bytes",
    ],
    [
      "not base64",
      "geheim geheim!",
      "encryption.key: invalid configuration for encryption: key is not base64 of 32 bytes",
    ],
    [
      "base64 with a stray character",
      KEY.replace("A", "A!"),
      "encryption.key: invalid configuration for encryption: key is not base64",
    ],
    ["empty", "", "encryption.key: invalid configuration for encryption: key is not base64"],
    [
      "part of a string",
      `x\${env:MQB_TEST_KEY}`,
      "encryption.key: invalid configuration for encryption: key is not base64",
    ],
  ])("is rejected at the check: %s", (_, key, expected) => {
    const [one, ...more] = problems({ key });
    expect(more).toEqual([]);
    expect(one).toContain(`error MQB_INVALID_CONFIG ${expected}`);
    if (key.trim() !== "") expect(one).not.toContain(key);
  });

  it("is read from the environment", () => {
    vi.stubEnv("MQB_TEST_KEY", OTHER_KEY);
    expect(problems({ key: "${env:MQB_TEST_KEY}" })).toEqual([]);
    const sealed = sealer({ key: "${env:MQB_TEST_KEY}" }).seal(listOf(["x"]));
    expect(texts(opener({ key: OTHER_KEY }).open(sealed).batch)).toEqual(["x"]);
    vi.stubEnv("MQB_TEST_KEY", "AAAA");
    expect(problems({ key: "${env:MQB_TEST_KEY}" })).toEqual([
      "error MQB_INVALID_CONFIG encryption.key: invalid configuration for encryption: key holds 3 bytes in base64; a key has 32 bytes",
    ]);
    vi.stubEnv("MQB_TEST_KEY", undefined);
    expect(problems({ key: "${env:MQB_TEST_KEY}" })).toEqual([
      "error MQB_INVALID_CONFIG encryption.key: invalid configuration for encryption: key is read from the environment variable MQB_TEST_KEY, which is not set",
    ]);
  });

  it("is read from a file, as base64 or as its bytes, when the route starts", async () => {
    await using dir = await TempDir.create();
    const bytes = Buffer.from(OTHER_KEY, "base64");
    const sealed = sealer({ key: OTHER_KEY }).seal(listOf(["x"]));
    for (const content of [`${OTHER_KEY}\n`, `\uFEFF${OTHER_KEY}\r\n`, bytes]) {
      await dir.write("key", content);
      const own = openKeyring({ cipher: "aes256gcm", key_id: "k", key: "${file:key}" }, dir.path).primary;
      const [nonce, none, tag] = [Buffer.alloc(12), Buffer.alloc(0), Buffer.alloc(16)];
      own.cipher("aes256gcm").seal(nonce, none, none, tag);
      expect(aes256Gcm(bytes).open(nonce, none, tag, none)).toBe(true);
    }
    expect(payloads(sealed)).toHaveLength(1);
    await dir.write("key", Buffer.from(OTHER_KEY, "utf16le"));
    expect(() => openKeyring({ cipher: "aes256gcm", key_id: "k", key: "${file:key}" }, dir.path)).toThrow("nor UTF-8");
    await dir.write("key", "AAAA");
    expect(() => openKeyring({ cipher: "aes256gcm", key_id: "k", key: "${file:key}" }, dir.path)).toThrow("3 bytes");
    expect(() => openKeyring({ cipher: "aes256gcm", key_id: "k", key: "${file:nokey}" }, dir.path)).toThrow(
      "key is read from the file nokey, which cannot be read",
    );
    // The file may exist only on the deployment machine.
    expect(problems({ key: "${file:nokey}" })).toEqual([]);
  });

  it("in decrypt_keys is validated too", () => {
    expect(problems({ key: KEY, decrypt_keys: { old: "z!z", older: "AAAA", fine: OTHER_KEY } })).toEqual([
      "error MQB_INVALID_CONFIG encryption.decrypt_keys.old: invalid configuration for encryption: decrypt_keys.old is not base64 of 32 bytes",
      "error MQB_INVALID_CONFIG encryption.decrypt_keys.older: invalid configuration for encryption: decrypt_keys.older holds 3 bytes in base64; a key has 32 bytes",
    ]);
  });

  it.each([
    ["an empty name", ""],
    ["a name that is too long", "ä".repeat(128)],
  ])("has a name of 1 to 255 bytes, not %s", (_, id) => {
    expect(problems({ key: KEY, key_id: id })).toEqual([
      expect.stringContaining(
        "error MQB_INVALID_CONFIG encryption.key_id: invalid configuration for encryption: key_id has",
      ),
    ]);
    expect(problems({ key: KEY, decrypt_keys: { [id]: KEY } })).toEqual([
      expect.stringContaining("error MQB_INVALID_CONFIG encryption.decrypt_keys."),
    ]);
    expect(problems({ key: KEY, key_id: "ä".repeat(127) })).toEqual([]);
  });

  it("causes a warning if it is shadowed", () => {
    expect(problems({ key: KEY, key_id: "k", decrypt_keys: { k: OTHER_KEY } })).toEqual([
      expect.stringContaining("warning MQB_CONFIG_NO_EFFECT encryption.decrypt_keys.k"),
    ]);
    expect(problems({ key: KEY, key_id: "k", decrypt_keys: { k: KEY } })).toEqual([]);
  });

  it("is never revealed", () => {
    const hex = Buffer.from(KEY, "base64").toString("hex");
    for (const shown of [inspectable(keyring()), inspect(sealer(), { depth: 9 }), inspect(opener(), { depth: 9 })]) {
      expect(shown).not.toContain(KEY);
      expect(shown.replaceAll(/[\s,"<>]|0x/g, "")).not.toContain(hex.slice(0, 16));
    }
  });
});

it("an error of a key is a config error with a code", () => {
  try {
    keyring({ key: "AAAA" });
    expect.unreachable();
  } catch (error) {
    expect(codeOf(error)).toBe("MQB_INVALID_CONFIG");
    expect(error).toMatchObject({ kind: "config" });
  }
});
