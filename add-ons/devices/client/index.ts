/** Wearables and home devices (docs/add-ons/devices.md). The entry `stele/portal` exports this. */
export { MEASURES, type Measure } from '../../../primitives/terminology/measures.ts'
export * from './api.ts'
export { signBatch, verifyPointProof, type Batch, type PointProof, type Reading } from './batch.ts'
export type { Threshold } from './entries.ts'
export * from './import.ts'
export * from './read.ts'
export { dailyValues, downsample, type DeviceSeries } from './series.ts'
