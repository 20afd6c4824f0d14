export { type Address, formatAddress, isLoopback, parseAddress } from "./address.ts";
export { Body } from "./body.ts";
export { checkTls } from "./check.ts";
export { type TlsConfig, type TlsRole, tlsSchema } from "./config.ts";
export { errors as tlsErrors } from "./errors.ts";
export { tlsFailure } from "./failure.ts";
export { maskLogin } from "./mask-login.ts";
export * from "./memory-budget.ts";
export { readTls, type TlsLocation, type TlsMaterial } from "./material.ts";
