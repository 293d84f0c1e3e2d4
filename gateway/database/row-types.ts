/** The interface of a store's rows, whether they are in a folder or in a database. */

export interface Row {
  /** The row's path as in the folder: `key.json`, `STORE/check` or `STORE/files/XX/NAME`. */
  readonly path: string
  readonly bytes: Uint8Array
}

export interface Rows {
  get(path: string): Promise<Uint8Array | undefined>
  /** Lists the rows of all stores but `leftOut`. Each is whole, and a database gives a snapshot. */
  list(leftOut?: Pick<Set<string>, 'has'>): AsyncGenerator<Row>
  close(): Promise<void>
}
