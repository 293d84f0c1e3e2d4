/** Finds the enrolment of an account, which is stored under the person's card. */
import { decode } from '../../primitives/codec.ts'
import { errorCode } from '../../primitives/error.ts'
import {
  transactionBody,
  transactionEnvelope,
  transactionIdOf,
} from '../../primitives/transaction.ts'
import { foundBy, type StoreLayout } from '../lookup/indexed-files.ts'

export const ENROLMENT_FILES: StoreLayout<null> = {
  name: 'enrolments',
  describe(value) {
    try {
      const { body } = decode(transactionEnvelope, value)
      // The id of an account is that of the transaction that enrolled it.
      return foundBy([transactionIdOf(decode(transactionBody, body).chain, body)])
    } catch (error) {
      // The socket takes any bytes. These enrolled nobody, and must not block erasures.
      if (!errorCode(error)?.startsWith('CODEC_')) throw error
      return foundBy([])
    }
  },
}
