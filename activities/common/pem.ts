/** Splits a PEM file into its certificates, because Node parses only the first certificate in a file. */
export const certificateBlocks = (pem: string): readonly string[] =>
  pem.match(/-----BEGIN CERTIFICATE-----[\s\S]+?-----END CERTIFICATE-----/g) ?? []
