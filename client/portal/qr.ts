/** QR codes, for a page and for a terminal. */
import { encode, renderUnicodeCompact } from 'uqr'

/** The standard asks for a quiet zone of four modules. */
const QR = { ecc: 'M', border: 4 } as const

/** The rows of the code with its quiet zone. True is dark. */
export const qrBlocks = (text: string): boolean[][] => encode(text, QR).data

/** Block characters draw the light parts, so it needs a dark background. */
export const qrText = (text: string): string => renderUnicodeCompact(text, QR)
