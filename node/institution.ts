/** A public path of release 0.1.0. New programs import `stele/node`. */
export * from '../institution/core/institution.ts'
