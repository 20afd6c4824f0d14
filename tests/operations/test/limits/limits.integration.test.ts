import { describe } from "vitest";
import { SERVER_CASES } from "./peer-cases.ts";
import { testCases } from "./test-cases.ts";

describe("with a heap of 256 MiB", () => testCases(SERVER_CASES));
