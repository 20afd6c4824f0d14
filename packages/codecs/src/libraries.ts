import type { XXHashAPI } from "xxhash-wasm";
import { codecErrors } from "./errors.ts";

export type Lz4 = typeof import("lz4-napi");
export type Zstd = typeof import("@foxglove/wasm-zstd");

/** Imports a CommonJS package that loads native or WebAssembly files. Bundlers skip it, because its name is a variable. */
export async function importOptional<Exports>(name: string): Promise<Exports> {
  const module = (await import(/* @vite-ignore */ /* webpackIgnore: true */ name)) as { readonly default?: Exports };
  return module.default ?? (module as Exports);
}

/**
 * Loads the native lz4 module. Like mq-bridge, it writes independent blocks without checksums.
 *
 * @throws `MQB_CODECS_NO_CODEC` if the package cannot be loaded.
 */
export async function loadLz4(): Promise<Lz4> {
  try {
    return await importOptional<Lz4>("lz4-napi");
  } catch (cause) {
    throw codecErrors.NO_CODEC({ codec: "lz4", package: "lz4-napi" }, { cause });
  }
}

/**
 * Loads the zstd WebAssembly module. Its memory grows to fit the largest call and never shrinks.
 *
 * @throws `MQB_CODECS_NO_CODEC` if the package cannot be loaded.
 */
export async function loadZstd(): Promise<Zstd> {
  try {
    const zstd = await importOptional<Zstd>("@foxglove/wasm-zstd");
    await zstd.isLoaded;
    return zstd;
  } catch (cause) {
    throw codecErrors.NO_CODEC({ codec: "zstd", package: "@foxglove/wasm-zstd" }, { cause });
  }
}

let xxhash: Promise<XXHashAPI> | undefined;

/** Loads xxHash, the checksum of lz4 and zstd frames. */
export function loadXxhash(): Promise<XXHashAPI> {
  xxhash ??= import("xxhash-wasm").then((module) => module.default());
  return xxhash;
}
