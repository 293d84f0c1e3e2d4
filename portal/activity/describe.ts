/** Loaded with a trail's first entry, so that Home does not wait for it. */
export { describeAudit } from 'stele'
