/* What mimalloc and AWS-LC use of this header. */
#include <stddef.h>
#include <CommonCrypto/CommonCryptoError.h>

int CCRandomGenerateBytes(void *bytes, size_t count);
