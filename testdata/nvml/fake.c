/* A library with the functions of NVIDIA's driver that the fingerprint of GPUs calls, and a host full of cards:
 * two alike, of which the second is idle, one that is divided in two, and one that has fallen off the bus.
 * Tests build it with `cc -shared`. With `-DAILING=1` the second has memory errors, and the divided one no parts. */

#include <string.h>

#ifndef AILING
#define AILING 0
#endif

enum { OK = 0, NOT_FOUND = 6, NOT_SUPPORTED = 3, LOST = 15 };

struct card {
    const char *name, *uuid, *bus;
    unsigned minor;
    unsigned long long memory; /* MiB */
};

static struct card cards[] = {
    {"NVIDIA H200", "GPU-00000000-0000-0000-0000-000000000001", "00000000:3B:00.0", 0, 143771},
    {"NVIDIA H200", "GPU-00000000-0000-0000-0000-000000000002", "00000000:5E:00.0", 1, 143771},
    {"NVIDIA A100-SXM4-40GB", "GPU-00000000-0000-0000-0000-000000000003", "00000000:AF:00.0", 2, 40960},
    {"NVIDIA A100-SXM4-40GB MIG 3g.20gb", "MIG-00000000-0000-0000-0000-00000000000a", "", 0, 20096},
    {"NVIDIA A100-SXM4-40GB MIG 3g.20gb", "MIG-00000000-0000-0000-0000-00000000000b", "", 0, 20096},
};

struct pci { char legacy[16]; unsigned domain, bus, device, id, subsystem; char bus_id[32]; };
struct memory { unsigned version; unsigned long long total, reserved, free, used; };
struct bar1 { unsigned long long total, free, used; };
struct busy { unsigned gpu, memory; };

int nvmlInit_v2(void) { return OK; }
int nvmlShutdown(void) { return OK; }
int nvmlSystemGetDriverVersion(char *text, unsigned length) { strncpy(text, "570.86.15", length); return OK; }
int nvmlDeviceGetCount_v2(unsigned *count) { *count = 4; return OK; }

int nvmlDeviceGetHandleByIndex_v2(unsigned index, struct card **card) {
    *card = &cards[index];
    return index < 3 ? OK : LOST;
}

int nvmlDeviceGetHandleByUUID(const char *uuid, struct card **card) {
    for (unsigned i = 0; i < 5; i++)
        if (!strcmp(cards[i].uuid, uuid)) { *card = &cards[i]; return OK; }
    return NOT_FOUND;
}

int nvmlDeviceGetName(struct card *card, char *text, unsigned length) { strncpy(text, card->name, length); return OK; }
int nvmlDeviceGetUUID(struct card *card, char *text, unsigned length) { strncpy(text, card->uuid, length); return OK; }
int nvmlDeviceGetMinorNumber(struct card *card, unsigned *minor) { *minor = card->minor; return OK; }

int nvmlDeviceGetPciInfo_v3(struct card *card, struct pci *pci) {
    strcpy(pci->bus_id, card->bus);
    return OK;
}

int nvmlDeviceGetMemoryInfo_v2(struct card *card, struct memory *memory) {
    memory->total = card->memory << 20;
    memory->used = card == &cards[1] ? 0 : 512 << 20;
    return OK;
}

int nvmlDeviceGetBAR1MemoryInfo(struct card *card, struct bar1 *bar1) {
    bar1->total = 256ULL << 30;
    bar1->used = 1 << 20;
    return OK;
}

int nvmlDeviceGetPowerManagementLimit(struct card *card, unsigned *milliwatts) { *milliwatts = 700000; return OK; }
int nvmlDeviceGetPowerUsage(struct card *card, unsigned *milliwatts) { *milliwatts = 76543; return OK; }
int nvmlDeviceGetNumGpuCores(struct card *card, unsigned *cores) { *cores = 16896; return OK; }
int nvmlDeviceGetMaxPcieLinkGeneration(struct card *card, unsigned *generation) { *generation = 5; return OK; }
int nvmlDeviceGetMaxPcieLinkWidth(struct card *card, unsigned *width) { *width = 16; return OK; }
int nvmlDeviceGetDisplayMode(struct card *card, unsigned *on) { *on = 0; return OK; }
int nvmlDeviceGetPersistenceMode(struct card *card, unsigned *on) { *on = 1; return OK; }

int nvmlDeviceGetMaxClockInfo(struct card *card, unsigned kind, unsigned *mhz) {
    *mhz = kind == 2 ? 3201 : 1980;
    return OK;
}

int nvmlDeviceGetMigMode(struct card *card, unsigned *current, unsigned *pending) {
    *current = *pending = card == &cards[2];
    return card->minor == 1 ? NOT_SUPPORTED : OK;
}

int nvmlDeviceGetMaxMigDeviceCount(struct card *card, unsigned *count) { *count = 7; return OK; }

int nvmlDeviceGetMigDeviceHandleByIndex(struct card *card, unsigned index, struct card **part) {
    *part = &cards[3 + index % 2];
    return index < 2 && !AILING ? OK : NOT_FOUND;
}

int nvmlDeviceGetUtilizationRates(struct card *card, struct busy *busy) {
    busy->gpu = card == &cards[1] ? 0 : 97;
    busy->memory = card == &cards[1] ? 0 : 41;
    return OK;
}

int nvmlDeviceGetTemperature(struct card *card, unsigned sensor, unsigned *degrees) { *degrees = 34; return OK; }

int nvmlDeviceGetTotalEccErrors(struct card *card, unsigned uncorrected, unsigned counter, unsigned long long *count) {
    *count = uncorrected ? AILING && card == &cards[1] : 3;
    return OK;
}
