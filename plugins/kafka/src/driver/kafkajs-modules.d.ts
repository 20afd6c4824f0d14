// Untyped kafkajs modules. driver.ts describes the parts that are used.
declare module "kafkajs/src/network/connection.js" {
  const Connection: unknown;
  export default Connection;
}
declare module "kafkajs/src/protocol/requests/index.js" {
  const requests: unknown;
  export default requests;
}
declare module "kafkajs/src/protocol/requests/apiKeys.js" {
  const apiKeys: unknown;
  export default apiKeys;
}
