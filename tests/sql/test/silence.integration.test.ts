import { silenceSuite } from "./silence-suite.ts";

silenceSuite("postgres");
silenceSuite("postgres", "pgbouncer_transaction");
silenceSuite("mariadb");
