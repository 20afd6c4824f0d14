import { describe, expect, it } from "vitest";
import { nobleXChaCha, sodiumXChaCha } from "../src/cipher.ts";

const hex = (text: string) => Buffer.from(text, "hex");

describe.each([
  ["@noble/ciphers", nobleXChaCha],
  ["sodium-native", sodiumXChaCha],
])("XChaCha20-Poly1305 from %s", (_, create) => {
  it("interoperates at unaligned offsets and rejects modified data", () => {
    const [key, nonce, additional] = [Buffer.alloc(32, 1), Buffer.alloc(27, 2).subarray(3), Buffer.alloc(0)];
    for (const size of [0, 1, 63, 64, 65, 1000]) {
      const payload = Buffer.alloc(size + 1, "payload").subarray(1);
      const [sealed, opened] = [Buffer.alloc(size + 19).subarray(3), Buffer.alloc(size + 5).subarray(5)];
      create(key)!.seal(nonce, additional, payload, sealed);
      for (const reader of [nobleXChaCha(key), sodiumXChaCha(key)!]) {
        expect(reader.open(nonce, additional, sealed, opened.fill(0))).toBe(true);
        expect(opened).toEqual(payload);
      }
      sealed[0]! ^= 1;
      expect(create(key)!.open(nonce, additional, sealed, opened)).toBe(false);
    }
  });

  it("matches draft-irtf-cfrg-xchacha-03, A.3.1", () => {
    const text =
      "Ladies and Gentlemen of the class of '99: If I could offer you only one tip for the future, sunscreen would be it.";
    const cipher = create(hex("808182838485868788898a8b8c8d8e8f909192939495969798999a9b9c9d9e9f"))!;
    const nonce = hex("404142434445464748494a4b4c4d4e4f5051525354555657");
    const additional = hex("50515253c0c1c2c3c4c5c6c7");
    const sealed = Buffer.alloc(text.length + 16);
    cipher.seal(nonce, additional, Buffer.from(text), sealed);
    expect(sealed.toString("hex")).toBe(
      [
        "bd6d179d3e83d43b9576579493c0e939572a1700252bfaccbed2902c21396cbb",
        "731c7f1b0b4aa6440bf3a82f4eda7e39ae64c6708c54c216cb96b72e1213b452",
        "2f8c9ba40db5d945b11b69b982c1bb9e3f3fac2bc369488f76b2383565d3fff9",
        "21f9664c97637da9768812f615c68b13b52e",
        "c0875924c1c7987947deafd8780acf49",
      ].join(""),
    );
    const opened = Buffer.alloc(text.length);
    expect(cipher.open(nonce, additional, sealed, opened)).toBe(true);
    expect(opened.toString()).toBe(text);
  });
});
