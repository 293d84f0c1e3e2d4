/** SMART Health Links, as `stele/portal` exports them. */
export * from './open.ts'
export * from './ordinary.ts'
export * from './own.ts'
export { HEALTH_LINK_LIMITS, type HealthLink } from './types.ts'
