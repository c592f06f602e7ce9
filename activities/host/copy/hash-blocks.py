# Prints the index and hash of selected blocks of a file.
#
# WAL files are padded with all-zero blocks, so the hash of such a block is computed only once.
#
# Arguments: HASH FILE BLOCK_BYTES FIRST BLOCKS STRIDE

import hashlib, sys
new = {"sha256": hashlib.sha256, "blake2b512": hashlib.blake2b}[sys.argv[1]]
file, out, data = open(sys.argv[2], "rb"), open(1, "wb", 0), bytearray(int(sys.argv[3]))
zeros, of_zeros = bytes(len(data)), None
for block in range(*map(int, sys.argv[4:])):
  file.seek(block * len(data))
  size = file.readinto(data)
  if size == len(data) and data == zeros:
    found = of_zeros = of_zeros or new(data)
  else:
    found = new(memoryview(data)[:size])
  out.write(("%d %s\n" % (block, found.hexdigest())).encode())
