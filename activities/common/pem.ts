/** Returns the certificates in a PEM file, each as PEM. Node reads only the first one of a file. */
export const certificateBlocks = (pem: string): readonly string[] =>
  pem.match(/-----BEGIN CERTIFICATE-----[\s\S]+?-----END CERTIFICATE-----/g) ?? []
