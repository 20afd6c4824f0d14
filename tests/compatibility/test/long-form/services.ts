import type { Claim } from "../lab.ts";

export const services: Claim[] = [];
