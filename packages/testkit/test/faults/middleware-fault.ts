import type { Plugin } from "@mqb/core/plugin";
import type { InputWrap, OutputWrap } from "../support/middlewares.ts";

/** A middleware with one bug, and the scenario that must detect it. */
export type MiddlewareFault = { readonly scenario: string } & (
  | { readonly input: InputWrap; readonly removes?: true }
  | { readonly output: OutputWrap; readonly removes?: true }
  | { readonly plugin: Plugin }
);

export type MiddlewareFaults = Readonly<Record<string, MiddlewareFault>>;
