import { afterEach, describe, expect, it, vi } from "vitest";

describe("without WebAssembly SIMD", () => {
  afterEach(() => vi.resetModules());

  it.each([
    ["there is no WebAssembly (--jitless)", undefined],
    [
      "there is too little address space",
      {
        ...WebAssembly_(),
        Memory: class {
          constructor() {
            throw new RangeError("WebAssembly.Memory(): could not allocate memory");
          }
        },
      },
    ],
    [
      "the processor has no SIMD",
      {
        ...WebAssembly_(),
        Module: class {
          constructor() {
            throw new Error("CompileError: Wasm SIMD unsupported");
          }
        },
      },
    ],
  ])("because %s, auto means JavaScript and simd is rejected", async (_, wasm) => {
    vi.resetModules();
    vi.stubGlobal("WebAssembly", wasm);
    const { CsvToJson, simdAvailable } = await import("../src/index.ts");
    expect(simdAvailable()).toBe(false);
    const reader = new CsvToJson({ columns: ["a"] });
    reader.feed(Buffer.from("1\n"));
    expect(reader.take(1)!.bytes.toString()).toBe('{"a":"1"}\n');
    expect(() => new CsvToJson({ engine: "simd", columns: ["a"] })).toThrow(TypeError);
  });
});

/** The real global, which the Node.js type definitions do not declare. */
function WebAssembly_(): object {
  return (globalThis as unknown as { WebAssembly: object }).WebAssembly;
}
