export * from '../client/keystore/format.ts'
