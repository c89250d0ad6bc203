/** `faultline/systems`: the definitions of the built-in third-party systems, for definitions that extend one. */
import { systems } from '../../cluster/systems/index.ts'

export const antietcd = systems.antietcd.definition
export const cowsql = systems.cowsql.definition
export const dqlite = systems.dqlite.definition
export const etcd = systems.etcd.definition
export const galera = systems.galera.definition
export const mariadb = systems.mariadb.definition
export const mongodb = systems.mongodb.definition
export const nats = systems.nats.definition
export const patroni = systems.patroni.definition
export const postgresql = systems.postgresql.definition
export const rabbitmq = systems.rabbitmq.definition
export const redisSentinel = systems['redis-sentinel'].definition
export const zookeeper = systems.zookeeper.definition
