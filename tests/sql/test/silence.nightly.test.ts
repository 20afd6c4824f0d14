import { silenceSuite } from "./silence-suite.ts";

silenceSuite("postgres", "pgbouncer_session");
silenceSuite("postgres18");
silenceSuite("mysql8");
silenceSuite("mysql9");
