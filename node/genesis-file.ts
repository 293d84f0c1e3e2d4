/** A public path of release 0.1.0. New programs import `stele/node`. */
export * from '../host/genesis-file.ts'
export { headerRules } from './chain/chain-rules.ts'
