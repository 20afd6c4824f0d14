import { describe } from "vitest";
import { LARGE_CASES } from "./format-cases.ts";
import { testCases } from "./test-cases.ts";

describe("with a heap of 256 MiB", () => testCases(LARGE_CASES));
