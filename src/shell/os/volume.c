// The size and the free space of a file system, as they apply to this process.
//
// statvfs reflects project quotas, but not those of users and groups. The kernel reports these
// through quotactl_fd (Linux 5.14). Allocating a file would also reveal them, but it would take the
// space from the storage engine for a moment.
#include "shell/os/volume.h"

#include <fcntl.h>
#include <sys/quota.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <unistd.h>

// A soft limit is enforced after a grace period, so it counts like a hard one.
static void apply_quota(int dir, int type, unsigned id, struct gr_volume *volume)
{
    struct dqblk quota = {0};
    if (syscall(SYS_quotactl_fd, dir, QCMD((unsigned)Q_GETQUOTA, (unsigned)type), id, &quota) != 0)
        return;
    uint64_t blocks = quota.dqb_bsoftlimit != 0 ? quota.dqb_bsoftlimit : quota.dqb_bhardlimit;
    if (blocks == 0 || blocks > UINT64_MAX / QIF_DQBLKSIZE)
        return;
    uint64_t limit = blocks * QIF_DQBLKSIZE;
    volume->size = GR_MIN(volume->size, limit);
    volume->free = GR_MIN(volume->free, limit - GR_MIN(limit, (uint64_t)quota.dqb_curspace));
}

bool gr_volume_read(const char *dir, struct gr_volume *ret)
{
    int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0)
        return false;
    struct statvfs about;
    bool known = fstatvfs(fd, &about) == 0 && about.f_blocks > 0;
    if (known) {
        *ret = (struct gr_volume){.size = (uint64_t)about.f_blocks * about.f_frsize,
            .free = (uint64_t)about.f_bavail * about.f_frsize};
        apply_quota(fd, USRQUOTA, geteuid(), ret);
        apply_quota(fd, GRPQUOTA, getegid(), ret);
    }
    close(fd);
    return known;
}

uint64_t gr_volume_free(const char *path)
{
    struct gr_volume volume;
    return gr_volume_read(path, &volume) ? volume.free : UINT64_MAX;
}
