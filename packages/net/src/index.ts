export { type Address, formatAddress, isLoopback, maskLogin, parseAddress, withLogin } from "./address.ts";
export { Body } from "./body.ts";
export { checkTls, type TlsConfig, type TlsRole, tlsSchema } from "./config.ts";
export { tlsFailure } from "./failure.ts";
export { expandHeaderParam } from "./header-param.ts";
export { readTls, type TlsLocation, type TlsMaterial } from "./material.ts";
export * from "./memory-budget.ts";
export { transferredBytes } from "./transferred.ts";
export * from "./watchdog.ts";
