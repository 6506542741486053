/* What mimalloc uses of this header. */
#pragma once

enum { kCCSuccess = 0 };
