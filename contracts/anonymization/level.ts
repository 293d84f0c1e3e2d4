// The confidentiality level of a data set, which is part of its hashed definition.
import type { DatasetDefinition } from './kernel/index.ts'

export const DATASET_LEVELS = ['N', 'R', 'V'] as const
export type DatasetLevel = (typeof DATASET_LEVELS)[number]

/** Level N is written by leaving the member out, so a definition at N has one encoding. */
export interface Level {
  readonly confidentiality?: 'R' | 'V'
}
export type LabelledDefinition = DatasetDefinition & Level

/** The level that a patient's consent must reach. */
export const levelOf = ({ confidentiality }: Level): DatasetLevel => confidentiality ?? 'N'

export const levelMember = (level: DatasetLevel): Level =>
  level === 'N' ? {} : { confidentiality: level }
