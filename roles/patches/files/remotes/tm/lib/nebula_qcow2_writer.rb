# frozen_string_literal: true

# Written by nebula.ha.backup (docs/upstream.md, defect 28).
# Writes a qcow2 file (version 3) with all tables first, and the data in the disk's order. QEMU puts its tables between
# the data, where one new cluster changes all later tables, and restic uploads the data around each of them again.
class NebulaQcow2Writer

    CLUSTER = 2**16
    ZEROS = ("\0".b * CLUSTER).freeze
    # The entries in a cluster of a table, and in a refcount block.
    ENTRIES = CLUSTER / 8
    REFCOUNTS = CLUSTER / 2
    # The flags of a table entry.
    COPIED = 2**63
    READS_AS_ZEROS = 1

    # `ranges` are the sorted numbers of all clusters that may be written.
    def initialize(file, size, ranges)
        @file = file
        @size = size
        @l1 = Array.new(divide(size, CLUSTER * ENTRIES), 0)
        tables = ranges.flat_map {|range| [*(range.min / ENTRIES)..(range.max / ENTRIES)] }.uniq
        first_table = 1 + divide(@l1.size, ENTRIES)
        tables.each_with_index {|index, number| @l1[index] = COPIED | ((first_table + number) * CLUSTER) }
        @refcount_table = first_table + tables.size
        # A refcount block also counts itself and its share of the refcount table.
        @block_count = divide(@refcount_table + ranges.sum(&:size), REFCOUNTS - 2)
        @first_block = @refcount_table + divide(@block_count, ENTRIES)
        @used = @first_block + @block_count
        @l2_index = nil
    end

    # Add clusters, given as pairs of number and content, in ascending order.
    def append(clusters)
        start = @used
        data = clusters.filter_map do |number, content|
            select_table(number / ENTRIES)
            is_zero = content == ZEROS
            @l2[number % ENTRIES] = is_zero ? READS_AS_ZEROS : COPIED | (@used * CLUSTER)
            next if is_zero

            @used += 1
            content
        end.join
        put(start, data)
        data.clear
    end

    # Write the remaining tables, and last the header, without which the file is no image.
    def finish
        select_table(nil)
        put(1, @l1.pack('Q>*'))
        put(@refcount_table, Array.new(@block_count) {|block| (@first_block + block) * CLUSTER }.pack('Q>*'))
        @block_count.times {|block| put(@first_block + block, "\0\1" * (@used - (block * REFCOUNTS)).clamp(0, REFCOUNTS)) }
        @file.truncate(@used * CLUSTER)
        put(0, header)
        @file.fsync
    end

    private

    # No backing file, encryption, snapshots or optional features; 16-bit clusters and refcounts.
    def header
        ["QFI\xFB", 3, 16, @size, @l1.size, CLUSTER, @refcount_table * CLUSTER, @first_block - @refcount_table, 4, 104]
            .pack('a4 N x12 N Q> x4 N Q> Q> N x36 N N')
    end

    def select_table(index)
        return if index == @l2_index

        put((@l1[@l2_index] - COPIED) / CLUSTER, @l2.pack('Q>*')) if @l2_index
        @l2_index = index
        @l2 = Array.new(ENTRIES, 0)
    end

    def put(cluster, data)
        @file.seek(cluster * CLUSTER)
        @file.write(data)
    end

    def divide(dividend, divisor)
        (dividend + divisor - 1) / divisor
    end

end
