/** Codes of gateway/mllp/. Code → what it means; what to do next. */
export const MLLP_ERRORS = {
  MLLP_NOT_FRAMED:
    'A connection sent data outside an MLLP frame, and was closed. Start each message with the byte 0x0B, and end it with 0x1C 0x0D.',
} as const
