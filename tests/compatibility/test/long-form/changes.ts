import type { Claim } from "../lab.ts";

export const changes: Claim[] = [];
