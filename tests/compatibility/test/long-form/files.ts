import type { Claim } from "../lab.ts";

export const files: Claim[] = [];
