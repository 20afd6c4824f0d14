import type { Claim } from "../lab.ts";

export const values: Claim[] = [];
